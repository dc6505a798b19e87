// SPDX-License-Identifier: Apache-2.0

/** The programs that the Helm chart runs: the roller, and the check before an upgrade or a rollback. */
package io.rackspan.tools.kubernetes;
