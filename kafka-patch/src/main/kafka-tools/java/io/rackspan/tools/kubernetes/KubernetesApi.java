// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.Map;

import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** The few calls of the Kubernetes API that the {@link Roller} needs, made with the service account of its pod. */
final class KubernetesApi implements Roller.Kubernetes {

    private static final Path ACCOUNT = Path.of("/var/run/secrets/kubernetes.io/serviceaccount");
    private static final String SELECTOR = "?labelSelector=app.kubernetes.io/name%3Dkafka";
    private static final String CLUSTER_ID = "kafka-cluster-id";
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final int NOT_FOUND = 404;
    private static final ObjectMapper JSON = new ObjectMapper();

    private final HttpClient client;
    private final String core;
    private final String apps;

    KubernetesApi(String host, String port) throws IOException, GeneralSecurityException {
        String server = "https://" + (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
        String namespace = "/namespaces/" + Files.readString(ACCOUNT.resolve("namespace")).trim();
        core = server + "/api/v1" + namespace;
        apps = server + "/apis/apps/v1" + namespace;
        client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(TIMEOUT)
            .sslContext(trusting(ACCOUNT.resolve("ca.crt"))).build();
    }

    @Override
    public Workload workload() throws IOException, InterruptedException {
        return Workload.of(statefulSets(), call("GET", core + "/pods" + SELECTOR, null));
    }

    JsonNode statefulSets() throws IOException, InterruptedException {
        return call("GET", apps + "/statefulsets" + SELECTOR, null);
    }

    @Override
    public boolean hasClusterId() throws IOException, InterruptedException {
        HttpResponse<String> response = send("GET", core + "/configmaps/" + CLUSTER_ID, null);
        return response.statusCode() != NOT_FOUND && body(response).isObject();
    }

    @Override
    public void createClusterId(String id) throws IOException, InterruptedException {
        call("POST", core + "/configmaps",
            Map.of("metadata", Map.of("name", CLUSTER_ID), "data", Map.of("CLUSTER_ID", id)));
    }

    @Override
    public void evict(Pod pod) throws IOException, InterruptedException {
        call("POST", core + "/pods/" + pod.name() + "/eviction", Map.of("apiVersion", "policy/v1", "kind", "Eviction",
            "metadata", Map.of("name", pod.name()), "deleteOptions", only(pod)));
    }

    @Override
    public void delete(Pod pod) throws IOException, InterruptedException {
        call("DELETE", core + "/pods/" + pod.name(), only(pod));
    }

    /** Options that spare a successor of the same name. */
    private static Map<String, Object> only(Pod pod) {
        return Map.of("preconditions", Map.of("uid", pod.uid()));
    }

    private JsonNode call(String method, String url, Object body) throws IOException, InterruptedException {
        return body(send(method, url, body));
    }

    private HttpResponse<String> send(String method, String url, Object body) throws IOException, InterruptedException {
        String token = Files.readString(ACCOUNT.resolve("token")).trim(); // The kubelet replaces it regularly.
        HttpRequest.BodyPublisher content = body == null ? HttpRequest.BodyPublishers.noBody()
            : HttpRequest.BodyPublishers.ofString(JSON.writeValueAsString(body));
        return client.send(HttpRequest.newBuilder(URI.create(url)).timeout(TIMEOUT).method(method, content)
            .header("Authorization", "Bearer " + token).header("Content-Type", "application/json").build(),
            HttpResponse.BodyHandlers.ofString());
    }

    private static JsonNode body(HttpResponse<String> response) throws IOException {
        if (response.statusCode() / 100 == 2) {
            return JSON.readTree(response.body());
        }
        String text = response.body();
        throw new IOException("Kubernetes responded to " + response.request().method() + " " + response.uri().getPath()
            + " with " + response.statusCode() + ": "
            + (text.startsWith("{") ? JSON.readTree(text).path("message").asText() : text));
    }

    private static SSLContext trusting(Path authorities) throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        try (InputStream in = Files.newInputStream(authorities)) {
            for (Certificate certificate : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
                store.setCertificateEntry("authority-" + store.size(), certificate);
            }
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        return context;
    }
}
