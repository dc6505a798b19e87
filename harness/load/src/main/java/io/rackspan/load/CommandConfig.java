// SPDX-License-Identifier: Apache-2.0
package io.rackspan.load;

import net.sourceforge.argparse4j.inf.ArgumentParser;
import net.sourceforge.argparse4j.inf.Namespace;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.producer.ProducerConfig;

import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The client properties of a file, as Kafka's tools read them. They may be secret, so they are never arguments. */
final class CommandConfig {

    private static final Pattern SECRET_NAME = Pattern.compile(
        "(?i).*(password|passphrase|secret|token|jaas\\.config|\\.key)");
    private static final Pattern JAAS_SECRET = Pattern.compile(
        "(?i)(?:password|secret|token|key)\\w*\\s*=\\s*[\"']?((?<=\")[^\"]+|(?<=')[^']+|[^\\s;\"']+)");
    private static final String JAAS_PARSER = "org.apache.kafka.common.security.JaasConfig";
    private static final int MAX_CAUSES = 8;

    private final Properties properties = new Properties();

    private CommandConfig() {
    }

    static void addOption(ArgumentParser parser) {
        parser.addArgument("--command-config").type(OptionTypes.path()).metavar("FILE")
            .help("Client properties, such as those of TLS and SASL; other options take precedence.");
    }

    /** Reads the file that the options name; without one there are no properties. */
    static CommandConfig of(Namespace options) throws IOException {
        CommandConfig config = new CommandConfig();
        Path file = options.get("command_config");
        if (file != null) {
            // The byte order mark of UTF-8 would become part of the first name.
            String text = Files.readString(file, StandardCharsets.ISO_8859_1).replaceFirst("^\u00ef\u00bb\u00bf", "");
            config.properties.load(new StringReader(text));
        }
        return config;
    }

    /** A copy of all properties. */
    Properties all() {
        Properties copy = new Properties();
        copy.putAll(properties);
        return copy;
    }

    /** A copy without the properties that only a producer knows, and without a consumer group to join. */
    Properties connection() {
        Properties copy = all();
        Set<String> common = AdminClientConfig.configNames();
        ProducerConfig.configNames().stream().filter(name -> !common.contains(name)).forEach(copy::remove);
        copy.remove("group.id");
        return copy;
    }

    /** The names of the file's producer settings. Others are omitted: a stray line may be part of a secret. */
    List<String> producerSettings() {
        return properties.stringPropertyNames().stream().filter(ProducerConfig.configNames()::contains)
            .sorted().toList();
    }

    /** Describes an error and its causes without any secret of the file. */
    String describe(Throwable error) {
        List<String> parts = new ArrayList<>();
        for (Throwable cause = error; cause != null && parts.size() < MAX_CAUSES; cause = cause.getCause()) {
            if (Arrays.stream(cause.getStackTrace()).anyMatch(frame -> frame.getClassName().equals(JAAS_PARSER))) {
                // The parser quotes the words that it does not understand.
                return "sasl.jaas.config has a syntax error; the form is: MODULE required name=\"value\" ...;";
            }
            parts.add(cause.getClass().getSimpleName() + ": " + cause.getMessage());
        }
        // A line that ends in a backslash makes the next line part of its value.
        String text = String.join("; ", parts)
            .replaceAll("(?s)Invalid value .*? for configuration", "Invalid value for");
        for (String secret : secrets()) {
            text = text.replace(secret, "[hidden]");
        }
        return text;
    }

    /** The secret values, longest first. */
    private List<String> secrets() {
        List<String> found = new ArrayList<>();
        for (String name : properties.stringPropertyNames()) {
            String value = properties.getProperty(name).trim();
            if (SECRET_NAME.matcher(name).matches() && !value.isEmpty()) {
                found.add(value);
            }
            for (Matcher option = JAAS_SECRET.matcher(value); option.find();) {
                found.add(option.group(1));
            }
        }
        found.sort(Comparator.comparing(String::length).reversed());
        return found;
    }
}
