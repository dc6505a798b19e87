// SPDX-License-Identifier: Apache-2.0
package io.rackspan.storage;

import java.io.File;
import java.util.Set;

/** The directories that a log directory has because it is the root of a volume. */
public final class VolumeRoot {

    /** Those of ext4 and of snapshots on NFS servers, Btrfs and ZFS. No partition's directory has such a name. */
    private static final Set<String> NAMES = Set.of("lost+found", ".snapshot", ".snapshots", ".zfs");

    private VolumeRoot() {
    }

    public static boolean belongsToFileSystem(File directory) {
        return NAMES.contains(directory.getName());
    }
}
