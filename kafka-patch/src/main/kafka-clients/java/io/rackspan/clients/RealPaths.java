// SPDX-License-Identifier: Apache-2.0
package io.rackspan.clients;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Checks the {@code allowed.paths} of a config provider with symbolic links resolved. */
public final class RealPaths {

    private RealPaths() {
    }

    /**
     * The real location of a path, or null if it is outside all roots. The roots are resolved on each call, because
     * mounted secrets are rotated by replacing a link.
     */
    public static Path within(List<Path> roots, Path path) {
        return resolve(path)
            .filter(real -> roots.stream().flatMap(root -> resolve(root).stream()).anyMatch(real::startsWith))
            .orElse(null);
    }

    private static Optional<Path> resolve(Path path) {
        try {
            return Optional.of(path.toRealPath());
        } catch (IOException e) {
            return Optional.empty();
        }
    }
}
