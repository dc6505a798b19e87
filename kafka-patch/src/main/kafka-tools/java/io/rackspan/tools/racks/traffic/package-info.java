// SPDX-License-Identifier: Apache-2.0

/** The verb traffic, which estimates the bytes that cross racks. */
package io.rackspan.tools.racks.traffic;
