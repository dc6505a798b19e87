// SPDX-License-Identifier: Apache-2.0

/** Tells an orchestrator when a started node has caught up, so that the next one may be restarted. */
package io.rackspan.readiness;
