package io.rafttsdb.node.rules.state;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.api.JsonOutput;
import io.rafttsdb.node.rules.file.RuleFile;
import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.node.rules.file.RuleReader;
import io.rafttsdb.node.yaml.YamlTree;
import io.rafttsdb.storage.api.FailureText;
import io.rafttsdb.storage.api.KeyValue;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.Sha256;
import java.io.IOException;
import java.io.OutputStream;
import java.security.MessageDigest;
import java.util.Collection;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;

/** Mimir's YAML format for all of a cluster's rules: a list of groups for each namespace. */
public final class RuleNamespaces {

  /** The key in front of a rule file's list. */
  private static final String GROUPS = "groups";

  /** Names that every YAML version reads as strings without quotes. */
  private static final Pattern PLAIN =
      Pattern.compile("(?i)(?!(?:y|n|yes|no|on|off|true|false|null)$)[a-z][a-z0-9_./-]*");

  private RuleNamespaces() {}

  /**
   * The rule file of each of the operator's namespaces as it is stored, even if this release can't
   * read it.
   *
   * @param keyValues gives the first shard's key-values with a prefix
   */
  public static SortedMap<String, String> storedFiles(Function<String, List<KeyValue>> keyValues) {
    return byTenant(keyValues.apply(KeyKind.RULES.prefix(""))).getOrDefault("", new TreeMap<>());
  }

  /** The same for each tenant that has rules. */
  public static SortedMap<String, SortedMap<String, String>> storedFilesOfTenants(
      Function<String, List<KeyValue>> keyValues) {
    return byTenant(keyValues.apply(KeyKind.RULES.prefixOfAllTenants()));
  }

  private static SortedMap<String, SortedMap<String, String>> byTenant(List<KeyValue> values) {
    SortedMap<String, SortedMap<String, String>> files = new TreeMap<>();
    for (KeyValue each : values) {
      List<String> names = KeyKind.RULES.parts(each.key());
      files
          .computeIfAbsent(names.get(0), _ -> new TreeMap<>())
          .put(names.get(1), StoredNamespace.file(each));
    }
    return files;
  }

  /** Whether the groups only stand in for stored rules that can't be read. */
  public static boolean isUnreadable(List<RuleGroup> groups) {
    return groups.stream().anyMatch(StoredNamespace::isUnreadable);
  }

  /**
   * Makes those of a node's checks that depend only on the namespace itself.
   *
   * @param tenant empty for the operator
   * @param stored the groups that the namespace has now
   * @throws IllegalArgumentException if a node would refuse to store these groups
   */
  public static void check(
      String tenant, String namespace, List<RuleGroup> groups, List<RuleGroup> stored) {
    if (isUnreadable(groups)) {
      throw new IllegalArgumentException(StoredNamespace.REFUSAL);
    }
    List<RuleGroup> _ = RuleFile.parseStored(RuleFile.write(groups), RequestBudget.UNLIMITED);
    checkNames(tenant, namespace, groups, stored);
    if (!tenant.isEmpty()) {
      groups.forEach(RuleLimits::checkOfTenant);
    }
  }

  /**
   * Throws an IllegalArgumentException if a new group's names are too long. Those that an earlier
   * release has stored pass, so that their namespace can still be changed.
   */
  public static void checkNames(
      String tenant, String namespace, Collection<RuleGroup> groups, List<RuleGroup> stored) {
    Set<String> known = stored.stream().map(RuleGroup::name).collect(Collectors.toSet());
    for (RuleGroup group : groups) {
      if (!known.contains(group.name())) {
        RuleLimits.checkNames(new GroupKey(tenant, namespace, group.name()));
      }
    }
  }

  /**
   * Identifies a namespace's groups, in any order. The command line and the nodes must agree on it,
   * also across releases.
   */
  public static String digest(Collection<RuleGroup> groups) {
    MessageDigest hash = Sha256.newDigest();
    groups.stream()
        .sorted(Comparator.comparing(RuleGroup::name))
        .forEach(group -> hash.update(RuleFile.writeGroup(group).getBytes(UTF_8)));
    return HexFormat.of().formatHex(hash.digest());
  }

  /** Writes one namespace at a time, so that the memory for the largest is enough. */
  public static void write(SortedMap<String, List<RuleGroup>> namespaces, OutputStream out)
      throws IOException {
    if (namespaces.isEmpty()) {
      out.write("{}\n".getBytes(UTF_8));
    }
    for (Map.Entry<String, List<RuleGroup>> each : namespaces.entrySet()) {
      byte[] file = RuleFile.write(each.getValue()).getBytes(UTF_8);
      out.write(key(each.getKey()).getBytes(UTF_8));
      out.write(file, GROUPS.length(), file.length - GROUPS.length());
    }
  }

  /** A JSON string is also a valid YAML string. */
  private static String key(String namespace) {
    return PLAIN.matcher(namespace).matches()
        ? namespace
        : new String(JsonOutput.bytes(json -> json.string(namespace)), UTF_8);
  }

  /**
   * Reads the output of {@link #write}, from this or another version.
   *
   * @throws IllegalArgumentException if the text has another format
   */
  public static SortedMap<String, List<RuleGroup>> parse(String yaml) {
    SortedMap<String, List<RuleGroup>> namespaces = new TreeMap<>();
    try {
      if (!(YamlTree.compose(yaml, RequestBudget.UNLIMITED) instanceof MappingNode all)) {
        throw new IllegalArgumentException("expected groups by namespace, in YAML");
      }
      for (NodeTuple each : all.getValue()) {
        if (!(each.getKeyNode() instanceof ScalarNode namespace)) {
          throw new IllegalArgumentException("expected the name of a namespace before its groups");
        }
        namespaces.put(namespace.getValue(), RuleReader.stored(each.getValueNode()));
      }
    } catch (YAMLException e) {
      throw new IllegalArgumentException(
          "expected groups by namespace, in YAML: " + FailureText.of(e), e);
    }
    return namespaces;
  }
}
