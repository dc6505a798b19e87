// SPDX-License-Identifier: Apache-2.0

/** The verb preflight, which checks a cluster before a change of level, an upgrade or a rollback. */
package io.rackspan.tools.racks.preflight;
