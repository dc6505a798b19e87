// SPDX-License-Identifier: Apache-2.0

/**
 * What controllers report about themselves and their quorum, for metrics and tools. The code that runs the quorum is in
 * {@code io.rackspan.quorum}.
 */
package io.rackspan.controllers;
