// SPDX-License-Identifier: Apache-2.0

/**
 * Decides which followers leave the ISR early and when they return: those that are stalled, slow, throttled or short of
 * space.
 */
package io.rackspan.partition.isr;
