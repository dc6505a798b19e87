// SPDX-License-Identifier: Apache-2.0

/**
 * Feature levels, the rules that each level enables, and the values that brokers, controllers and tools all read. The
 * settings of a node belong in {@code io.rackspan.config}.
 */
package io.rackspan.common;
