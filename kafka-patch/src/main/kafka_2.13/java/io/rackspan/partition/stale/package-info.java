// SPDX-License-Identifier: Apache-2.0

/** Detects that a leader may have been replaced without knowing it, and directs its clients to the successor. */
package io.rackspan.partition.stale;
