// SPDX-License-Identifier: Apache-2.0

/** The producer's choice of partitions that are ready for a write (KIP-637). */
package io.rackspan.producer;
