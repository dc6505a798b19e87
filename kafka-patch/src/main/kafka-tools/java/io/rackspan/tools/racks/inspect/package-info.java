// SPDX-License-Identifier: Apache-2.0

/** The verbs that report on a cluster: status, what-if, ok-to-stop, audit and ledger. */
package io.rackspan.tools.racks.inspect;
