// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.connect;

import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.ConfigDef.Type;

import net.sourceforge.argparse4j.inf.Namespace;

import io.rackspan.tools.racks.common.UsageException;

import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Properties;
import java.util.regex.Pattern;

/** Creates the admin client from --bootstrap-server and --command-config. */
public final class ClientSettings {

    private static final String BACKSLASH = "In a properties file, write \\\\ or / for each backslash.";
    /** A secret's name with a value, as after a forgotten line break or a backslash at the end of a line. */
    private static final Pattern SECRET =
        Pattern.compile("(?i)(password|secret|jaas\\.config|keystore\\.key|user\\.info)\\s*(=|:\\s)");

    private ClientSettings() {
    }

    public static Connection connect(Namespace options) throws UsageException {
        return connect(options.getString("bootstrap_server"), options.getString("command_config"));
    }

    /** The settings of a client that {@link #connect} has already accepted. */
    public static AdminClientConfig config(Namespace options) throws UsageException {
        String file = options.getString("command_config");
        Properties settings = file == null ? new Properties() : read(file);
        settings.setProperty(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG, options.getString("bootstrap_server"));
        return new AdminClientConfig(settings);
    }

    /** Creates the client; the file is null without --command-config. Settings that it rejects are usage errors. */
    public static Connection connect(String bootstrapServers, String file) throws UsageException {
        Properties settings = file == null ? new Properties() : read(file);
        settings.setProperty(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrapServers);
        try {
            return new Connection(new AdminClientConfig(settings));
        } catch (KafkaException e) {
            // A config provider may have read the rejected value from a file of secrets.
            String cause =
                cause(e).replaceAll("(?s)Invalid value .* for configuration ", "Invalid value for configuration ");
            if (cause.startsWith("No resolvable bootstrap urls")) { // DNS may be down, so this is not a usage error.
                throw new KafkaException("No host name in --bootstrap-server " + bootstrapServers + " can be resolved");
            }
            boolean isAddress = file == null || cause.contains(" in " + AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG);
            throw isAddress ? new UsageException("--bootstrap-server: " + cause + ". Use HOST:PORT.")
                : invalid(file, cause + "." + hint(settings, cause));
        }
    }

    public static Properties read(String file) throws UsageException {
        Properties settings = new Properties();
        try {
            settings.load(new StringReader(decode(Files.readAllBytes(Path.of(file)))));
        } catch (NoSuchFileException | InvalidPathException e) {
            throw invalid(file, "the file does not exist.");
        } catch (AccessDeniedException e) {
            throw invalid(file, "permission to read the file is denied.");
        } catch (IOException e) {
            throw invalid(file, "the file cannot be read: " + e.getMessage() + ".");
        } catch (IllegalArgumentException e) {
            throw invalid(file, "a backslash followed by u starts a Unicode escape. " + BACKSLASH);
        }
        // A JSON, JAAS or binary file loads without an error, and the client would ignore all of it.
        if (settings.stringPropertyNames().stream().anyMatch(name -> name.startsWith("{") || name.contains("\0")
                || settings.getProperty(name).trim().equals("{"))) {
            throw invalid(file, "it is not a properties file with one NAME=VALUE on each line.");
        }
        rejectMisplacedSecrets(file, settings);
        return settings;
    }

    /** The client's messages and logs hide only the values of the settings that it knows to be secret. */
    private static void rejectMisplacedSecrets(String file, Properties settings) throws UsageException {
        for (ConfigKey key : AdminClientConfig.configDef().configKeys().values()) {
            String value = key.type == Type.PASSWORD ? "" : settings.getProperty(key.name, "");
            if (SECRET.matcher(value).find()) {
                throw invalid(file, "the value of " + key.name + " contains another setting. Give each setting its "
                    + "own line, and remove any backslash from the end of the line before it.");
            }
            if (key.name.endsWith(".url") && value.matches("https?://[^/]*@.*")) {
                throw invalid(file, key.name + " contains credentials, which the client does not send. Remove them.");
            }
        }
    }

    /** Follows a byte order mark, which Windows editors write. Other files are ISO 8859-1, as for Kafka's tools. */
    private static String decode(byte[] bytes) {
        String text = new String(bytes, StandardCharsets.ISO_8859_1);
        if (text.startsWith("\u00ef\u00bb\u00bf")) {
            return new String(bytes, StandardCharsets.UTF_8).substring(1);
        }
        boolean isUtf16 = text.startsWith("\u00ff\u00fe") || text.startsWith("\u00fe\u00ff");
        return isUtf16 ? new String(bytes, StandardCharsets.UTF_16) : text;
    }

    /** The messages of an exception's causes, without the wrappers that say only that the client was not created. */
    private static String cause(Throwable error) {
        String message = String.valueOf(error.getMessage()).replaceAll("\\.$", "");
        if (error.getCause() == null) {
            return error instanceof NoSuchFileException ? "the file does not exist" : message;
        }
        boolean isWrapper = message.startsWith("Failed to create new") || message.equals(error.getCause().toString());
        return (isWrapper ? "" : message + ": ") + cause(error.getCause());
    }

    private static String hint(Properties settings, String cause) {
        if (cause.contains("JAAS configuration")) {
            return " SASL needs sasl.jaas.config in this file.";
        }
        boolean lostBackslash = settings.stringPropertyNames().stream().filter(name -> name.endsWith(".location"))
            .anyMatch(name -> settings.getProperty(name).matches("(?s)[A-Za-z]:[^\\\\/].*"));
        return lostBackslash ? " " + BACKSLASH : "";
    }

    private static UsageException invalid(String file, String problem) {
        return new UsageException("--command-config " + file + ": " + problem);
    }
}
