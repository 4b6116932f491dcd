package io.rafttsdb.node;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaCall;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaMember;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import io.rafttsdb.node.peer.PeerRequest;
import io.rafttsdb.storage.BlockWork;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.SnapshotTaker;
import io.rafttsdb.storage.head.Head;
import io.rafttsdb.storage.shard.ShardState;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Architecture rules for the node: it changes shards only through the log, and has one kind of
 * loop.
 */
public final class NodeBoundaries {

  private static final String NODE = "io.rafttsdb.node";

  /** The types that only a shard's replica may hold. */
  private static final List<Class<?>> OWNED_BY_REPLICA =
      List.of(Shard.class, ShardState.class, Head.class, BlockWork.class, SnapshotTaker.class);

  /** The methods of these types that change replicated state. */
  private static final Set<String> MUTATORS =
      Set.of(
          "append",
          "built",
          "commit",
          "compact",
          "configure",
          "cut",
          "cutEmpty",
          "cutOutOfOrder",
          "delete",
          "drop",
          "forget",
          "importBlock",
          "install",
          "publish",
          "raiseClusterVersion",
          "setManifest",
          "setManifestWithSameSamples",
          "restore",
          "split");

  @ArchTest
  static final ArchRule loopsAreRounds =
      noClasses()
          .that()
          .resideInAPackage(NODE + "..")
          .should()
          .dependOnClassesThat()
          .belongToAnyOf(ScheduledExecutorService.class)
          .because("Rounds logs and counts its failures");

  @ArchTest
  static final ArchRule onePackageTalksToOtherNodes =
      noClasses()
          .that()
          .resideInAPackage(NODE + "..")
          .and()
          .resideOutsideOfPackages(NODE + ".peer", NODE + ".rules.notify")
          .and()
          .doNotHaveFullyQualifiedName(NODE + ".security.IssuerClient") // an issuer is no node
          .should()
          .dependOnClassesThat()
          .haveNameMatching("java\\.net\\.(http\\..*|.*URLConnection)")
          .because("PeerTransport checks which node answers");

  @ArchTest
  static final ArchRule onlyTheHotPathsBuildTheirOwnRequests =
      noClasses()
          .that()
          .resideOutsideOfPackage(NODE + ".peer")
          .and()
          .haveNameNotMatching(".*\\.(LeaderForwarder|ShardReadClient)(\\$.*)?")
          .should()
          .callCodeUnitWhere(
              DescribedPredicate.<JavaCall<?>>describe(
                  "makes a PeerRequest",
                  call ->
                      call.getTargetOwner().isEquivalentTo(PeerRequest.class)
                          && List.of("<init>", "get", "of").contains(call.getName())))
          .because("a PeerRoute declares a route once, for its server and its callers");

  private NodeBoundaries() {}

  @ArchTest
  static void theNodeCannotObtainAMutableShard(JavaClasses classes) {
    Map<JavaClass, String> obtainable = obtainableByNode(classes);
    assertThat(obtainable).containsKey(classes.get(ShardReader.class));
    assertThat(
            OWNED_BY_REPLICA.stream()
                .map(classes::get)
                .filter(obtainable::containsKey)
                .map(obtainable::get))
        .as("ways to a mutable shard; use ShardReader or ShardFiles")
        .isEmpty();
  }

  /** Covers every public method of those types, whether or not the node calls it today. */
  @ArchTest
  static void noStorageTypeThatTheNodeCanObtainChangesAShard(JavaClasses classes) {
    List<JavaCodeUnit> mutators =
        OWNED_BY_REPLICA.stream()
            .flatMap(type -> classes.get(type).getCodeUnits().stream())
            .filter(code -> MUTATORS.contains(code.getName()))
            .toList();
    assertThat(mutators).extracting(JavaCodeUnit::getName).containsAll(MUTATORS);
    List<JavaCodeUnit> offered =
        obtainableByNode(classes).keySet().stream()
            .filter(type -> type.getName().startsWith("io.rafttsdb.storage."))
            .flatMap(type -> type.getCodeUnits().stream())
            .filter(NodeBoundaries::isPublic)
            .toList();
    Map<JavaCodeUnit, String> called =
        paths(
            offered,
            NodeBoundaries::calledBy,
            code -> code.getOwner().getSimpleName() + "." + code.getName());
    assertThat(mutators.stream().filter(called::containsKey).map(called::get))
        .as("calls that change a shard without a log entry")
        .isEmpty();
  }

  /** The types that the node names, and all that these hand out, directly or not. */
  private static Map<JavaClass, String> obtainableByNode(JavaClasses classes) {
    Set<JavaClass> node = classes.getPackage(NODE).getClassesInPackageTree();
    return paths(
        node,
        type ->
            (node.contains(type) ? namedBy(type) : handedOutBy(type))
                .map(JavaClass::getBaseComponentType)
                .filter(NodeBoundaries::isOurs),
        JavaClass::getSimpleName);
  }

  private static Stream<JavaClass> namedBy(JavaClass type) {
    return type.getDirectDependenciesFromSelf().stream().map(Dependency::getTargetClass);
  }

  /** Parameters count too, because a callback receives its arguments. */
  private static Stream<JavaClass> handedOutBy(JavaClass type) {
    return type.getAllMembers().stream()
        .filter(NodeBoundaries::isPublic)
        .flatMap(member -> member.getAllInvolvedRawTypes().stream());
  }

  private static Stream<JavaCodeUnit> calledBy(JavaCodeUnit code) {
    Stream<JavaCodeUnit> targets =
        Stream.concat(
                code.getCallsFromSelf().stream(), code.getCodeUnitReferencesFromSelf().stream())
            .flatMap(access -> access.getTarget().resolveMember().stream());
    Stream<JavaCodeUnit> overrides =
        code.getOwner().getAllSubclasses().stream()
            .flatMap(type -> type.getCodeUnits().stream())
            .filter(other -> other.isMethod() && other.getName().equals(code.getName()));
    return Stream.concat(targets, overrides).filter(each -> isOurs(each.getOwner()));
  }

  /** Everything reachable from the starts, each with a shortest path for the failure message. */
  private static <T> Map<T, String> paths(
      Collection<T> starts, Function<T, Stream<T>> next, Function<T, String> name) {
    Map<T, String> paths = new HashMap<>();
    starts.forEach(start -> paths.put(start, name.apply(start)));
    Deque<T> open = new ArrayDeque<>(starts);
    while (!open.isEmpty()) {
      T from = open.remove();
      for (T to : next.apply(from).toList()) {
        if (paths.putIfAbsent(to, paths.get(from) + " -> " + name.apply(to)) == null) {
          open.add(to);
        }
      }
    }
    return paths;
  }

  private static boolean isOurs(JavaClass type) {
    return type.getName().startsWith("io.rafttsdb.");
  }

  private static boolean isPublic(JavaMember member) {
    return member.getModifiers().contains(JavaModifier.PUBLIC);
  }
}
