// SPDX-License-Identifier: Apache-2.0

/** Repairs a damaged log of a running broker from the other replicas, and keeps it from leading until then. */
package io.rackspan.repair;
