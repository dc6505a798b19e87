// SPDX-License-Identifier: Apache-2.0
package io.rackspan.clients;

import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigException;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Decides which config providers a request may define. A provider reads files and secrets with the rights of the
 * server, so its class alone does not make it safe: the same class without {@code allowed.paths} reads every file.
 */
public final class AllowedProviders {

    /** The providers of this broker, controller or Connect worker. */
    public static final AllowedProviders OF_PROCESS = new AllowedProviders();

    private static final String PROPERTY = AbstractConfig.AUTOMATIC_CONFIG_PROVIDERS_PROPERTY;

    /** Listeners, clients, converters and transformations load providers whose settings have their prefix. */
    private static final Pattern SETTING =
        Pattern.compile("(.*?config\\.providers\\..*?)\\.(class|param\\..*)", Pattern.DOTALL);

    private final Set<Map<String, String>> own = ConcurrentHashMap.newKeySet();
    private volatile boolean hasOwnFile;

    /**
     * Takes in a file that the operator passed to this process. Until then, as in a server that is embedded in an
     * application, only the system property restricts requests.
     */
    public void trust(Map<?, ?> file) {
        own.addAll(definitions(file).values());
        hasOwnFile = true;
    }

    /**
     * Checks the providers that a request adds or changes. Stored ones stay in use, because a node that could not load
     * them would drop all of its dynamic settings, such as a longer retention.
     *
     * @throws ConfigException unless each equals one in a trusted file, or the system property lists its class
     */
    public void check(Map<?, ?> values, Map<?, ?> before) {
        String listed = System.getProperty(PROPERTY);
        if (listed == null && !hasOwnFile) {
            return;
        }
        values.forEach(AllowedProviders::checkNames);
        List<String> classes = listed == null ? List.of() : List.of(listed.trim().split("\\s*,\\s*"));
        Map<String, Map<String, String>> stored = definitions(before);
        definitions(values).forEach((provider, definition) -> {
            String type = definition.getOrDefault("class", "missing");
            if (!definition.equals(stored.get(provider)) && !own.contains(definition) && !classes.contains(type)) {
                throw new ConfigException("A request cannot define " + provider + ", whose class is " + type
                    + ". Use a provider as the server's properties file defines it, or list the class in the system "
                    + "property " + PROPERTY + " of every server. To remove a provider, delete all of its settings.");
            }
        });
    }

    /** The class of a provider named {@code a.param.b} would pass as a parameter of the provider {@code a}. */
    private static void checkNames(Object setting, Object names) {
        if (setting.toString().endsWith(AbstractConfig.CONFIG_PROVIDERS_CONFIG) && ("" + names).contains(".param")) {
            throw new ConfigException(setting.toString(), names, "Use names without '.param'");
        }
    }

    /** The class and the parameters of each provider. */
    private static Map<String, Map<String, String>> definitions(Map<?, ?> settings) {
        Map<String, Map<String, String>> found = new TreeMap<>();
        settings.forEach((name, value) -> {
            Matcher parts = SETTING.matcher(name.toString());
            if (value != null && parts.matches()) {
                found.computeIfAbsent(parts.group(1), unused -> new HashMap<>()).put(parts.group(2), value.toString());
            }
        });
        return found;
    }
}
