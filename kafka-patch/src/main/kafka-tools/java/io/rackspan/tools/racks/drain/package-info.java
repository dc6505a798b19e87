// SPDX-License-Identifier: Apache-2.0

/** The verb drain, which moves leaders off brokers or racks. */
package io.rackspan.tools.racks.drain;
