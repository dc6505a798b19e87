"""The ducktape system tests, and the library that they and the tests of users are written with."""
