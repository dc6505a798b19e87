// SPDX-License-Identifier: Apache-2.0

/** The verb recover, which explains why partitions have no leader and elects one on request. */
package io.rackspan.tools.racks.recover;
