"""Judges a custom build against the build that it was made from: is it safe, and is it faster?"""
