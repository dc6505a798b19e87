// SPDX-License-Identifier: Apache-2.0

/**
 * Views of the metadata log that brokers and controllers share, such as {@link io.rackspan.metadata.RackRules} and
 * {@link io.rackspan.metadata.BrokerRacks}. The subpackages build on these views, and hold the rules for changing the
 * metadata.
 */
package io.rackspan.metadata;
