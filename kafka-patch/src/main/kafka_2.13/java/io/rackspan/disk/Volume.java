// SPDX-License-Identifier: Apache-2.0
package io.rackspan.disk;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;

/**
 * The file system of a log directory. Directories with equal volumes share their free space.
 *
 * @param type       the name in the table of mounts, such as ext4
 * @param totalBytes tells the project quotas of one device apart
 */
record Volume(String type, Object device, long totalBytes) {

    static Volume of(File directory) {
        try {
            return new Volume(Files.getFileStore(directory.toPath()).type(),
                Files.getAttribute(directory.toPath(), "unix:dev"), directory.getTotalSpace());
        } catch (IOException | UnsupportedOperationException e) {
            return new Volume("unknown", directory, 0);
        }
    }
}
