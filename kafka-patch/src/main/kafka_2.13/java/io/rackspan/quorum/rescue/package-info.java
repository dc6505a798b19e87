// SPDX-License-Identifier: Apache-2.0

/**
 * kafka-metadata-rescue.sh, which makes a new quorum from a copy of the metadata log while the controllers are stopped.
 */
package io.rackspan.quorum.rescue;
