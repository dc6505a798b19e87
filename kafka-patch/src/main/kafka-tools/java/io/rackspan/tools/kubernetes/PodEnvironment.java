// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.kubernetes;

import java.io.IOException;
import java.security.GeneralSecurityException;

/** The variables that Kubernetes and the Helm chart give the pod of a tool. */
final class PodEnvironment {

    private PodEnvironment() {
    }

    static KubernetesApi kubernetes() throws IOException, GeneralSecurityException {
        return new KubernetesApi(variable("KUBERNETES_SERVICE_HOST"), variable("KUBERNETES_SERVICE_PORT"));
    }

    /** Ends the process if the variable is not set. */
    static String variable(String name) {
        String value = System.getenv(name);
        if (value == null || value.isEmpty()) {
            System.err.println(name + " is not set. Run this program in the pod that the Helm chart defines.");
            System.exit(2);
        }
        return value;
    }
}
