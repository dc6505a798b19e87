// SPDX-License-Identifier: Apache-2.0

/** The verb autopilot, which degrades topics and moves leaders during an outage, as a policy allows. */
package io.rackspan.tools.racks.autopilot;
