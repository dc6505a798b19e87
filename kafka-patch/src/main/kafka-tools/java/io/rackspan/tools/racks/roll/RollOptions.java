// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.roll;

import java.time.Duration;
import java.util.List;
import java.util.Set;

/**
 * The options of roll; {@link RollVerb#addOptions} describes them.
 *
 * @param patience the value of --wait
 */
record RollOptions(Set<Integer> skipped, List<String> acceptedTopics, boolean perHost, boolean oneAtATime,
                   boolean controllersFirst, boolean dryRun, boolean force, Duration commandTimeout,
                   Duration stopTimeout, Duration patience) { }
