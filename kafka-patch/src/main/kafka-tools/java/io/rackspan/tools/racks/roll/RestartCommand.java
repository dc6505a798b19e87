// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.roll;

import java.io.IOException;
import java.util.OptionalInt;

/** The operator's command. */
interface RestartCommand {

    /** One run of the command. */
    interface Run {

        /** Empty while it runs. */
        OptionalInt exitCode();

        /** Ends the command and the processes that it has started. */
        void terminate() throws InterruptedException;
    }

    Run start(Target target) throws IOException;
}
