// SPDX-License-Identifier: Apache-2.0

/**
 * Finds out at a broker's start whether its logs have lost records, and reports them to the controller. The
 * controller's side is {@code io.rackspan.metadata.recovery}.
 */
package io.rackspan.recovery;
