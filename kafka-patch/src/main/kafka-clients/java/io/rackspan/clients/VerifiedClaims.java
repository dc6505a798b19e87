// SPDX-License-Identifier: Apache-2.0
package io.rackspan.clients;

import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.security.oauthbearer.internals.secured.ConfigurationUtils;

import java.util.List;

/**
 * Requires an OAuth listener to verify the issuer and the audience of its tokens. The tenants of an identity provider
 * often share its signing keys, so a valid signature alone does not show that a token was meant for this cluster.
 */
public final class VerifiedClaims {

    private static final String EXPECTED = "sasl.oauthbearer.expected.";
    private static final String ALLOWED = "sasl.oauthbearer.allow.unverified.";

    private VerifiedClaims() {
    }

    /** Adds the two settings that lift the requirement. They have the names of Kafka 4.4. */
    public static void define(ConfigDef settings) {
        for (String claim : List.of("issuer", "audience")) {
            settings.define(ALLOWED + claim, ConfigDef.Type.BOOLEAN, false, ConfigDef.Importance.LOW,
                "Lets a listener validate signed tokens although " + EXPECTED + claim + " is not set.");
        }
    }

    /** @throws ConfigException if a claim is neither verified nor explicitly left open */
    public static void require(ConfigurationUtils settings, boolean hasIssuer, boolean hasAudience) {
        require(settings, "issuer", hasIssuer);
        require(settings, "audience", hasAudience);
    }

    private static void require(ConfigurationUtils settings, String claim, boolean isExpected) {
        if (!isExpected && !Boolean.TRUE.equals(settings.get(ALLOWED + claim))) {
            throw new ConfigException("An OAUTHBEARER listener has no " + EXPECTED + claim + ", so it would accept "
                + "tokens for other systems that have the same signing keys. Set it to the " + claim + " of your "
                + "tokens, or accept that with " + ALLOWED + claim + "=true.");
        }
    }
}
