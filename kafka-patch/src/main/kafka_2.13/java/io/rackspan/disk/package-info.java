// SPDX-License-Identifier: Apache-2.0

/** Watches a broker's log directories for failures, stalls and a lack of space, and reports them to the controller. */
package io.rackspan.disk;
