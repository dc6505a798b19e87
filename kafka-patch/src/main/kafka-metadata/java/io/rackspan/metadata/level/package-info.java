// SPDX-License-Identifier: Apache-2.0

/** Changes of rackspan.version: what stands against a level, and what a node has to do after a change. */
package io.rackspan.metadata.level;
