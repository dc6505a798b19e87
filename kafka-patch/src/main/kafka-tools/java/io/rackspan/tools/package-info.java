// SPDX-License-Identifier: Apache-2.0

/** Additions to the output of Kafka's own tools, such as kafka-topics.sh. Rackspan's tools are in the subpackages. */
package io.rackspan.tools;
