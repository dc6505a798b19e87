// SPDX-License-Identifier: Apache-2.0

/** The verb verify: its options, its report and the cures that it suggests. */
package io.rackspan.tools.racks.verify;
