// SPDX-License-Identifier: Apache-2.0

/**
 * The validation and description of settings and of new topics, and the warnings about values that are not in force.
 */
package io.rackspan.metadata.settings;
