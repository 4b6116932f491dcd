package io.rafttsdb.node.ingest.otlp;

import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.ProtocolSettings;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The labels that the series of the current resource get from it. One instance per request. */
final class ResourceLabels {

  /** What may name the source of a resource that has no service instance, the best first. */
  private static final List<String> SOURCES =
      List.of("k8s.pod.name", "k8s.pod.uid", "host.name", "k8s.node.name", "host.id");

  private static final String PROCESS_ID = "process.pid";

  private final Set<String> promotedKeys;
  private final boolean instanceFromHost;

  /** These replace a point's own attributes. */
  private final Map<String, String> identity = new HashMap<>();

  /** These give way to a point's own attributes, as does {@link #source}. */
  private Map<String, String> promoted = Map.of();

  private String source = "";

  ResourceLabels(ProtocolSettings settings) {
    this.promotedKeys = Set.copyOf(settings.promotedAttributes());
    this.instanceFromHost = settings.instanceFromHost();
  }

  /** The labels are covered by what the resource's attributes were charged. */
  void moveTo(Attributes resource) {
    identity.clear();
    resource.identify(identity);
    promoted = resource.labels(promotedKeys::contains);
    promoted.remove(Labels.METRIC_NAME);
    boolean hasInstance = !identity.getOrDefault(Attributes.INSTANCE, "").isEmpty();
    source = instanceFromHost && !hasInstance ? source(resource) : "";
    if (!source.isEmpty()) {
      identity.remove(Attributes.INSTANCE);
    }
  }

  private static String source(Attributes resource) {
    for (String key : SOURCES) {
      String name = resource.get(key);
      if (name != null && !name.isEmpty()) {
        // The Collector reports each process of a host as a resource without a service.
        String process = resource.get(PROCESS_ID);
        boolean isService = resource.get(Attributes.SERVICE_NAME) != null;
        return process == null || isService ? name : name + "/" + process;
      }
    }
    return "";
  }

  /** Adds all labels to those of a point. */
  void addTo(Map<String, String> labels) {
    promoted.forEach(labels::putIfAbsent);
    identify(labels);
  }

  /** Adds only {@code job} and {@code instance}. */
  void identify(Map<String, String> labels) {
    labels.putAll(identity);
    if (!source.isEmpty() && labels.getOrDefault(Attributes.INSTANCE, "").isEmpty()) {
      labels.put(Attributes.INSTANCE, source);
    }
  }
}
