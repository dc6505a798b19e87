// SPDX-License-Identifier: Apache-2.0

/**
 * The definitions of Rackspan's node settings, and the sizes and time limits that follow from them. The code that
 * applies a setting belongs with its subject.
 */
package io.rackspan.config;
