package io.rafttsdb.node;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.core.importer.Location;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.junit.ArchTests;
import com.tngtech.archunit.lang.ArchRule;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.raft.RaftGroupAdmin;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Which package may use which, and what main code must not call ({@link Bans}). Reads the class
 * files of cli and all modules below it; those above it have io.rafttsdb.jepsen.ArchitectureTest. A
 * test and no {@code module-info}: Ratis is not modular, and a test says better what is wrong.
 */
@AnalyzeClasses(
    packages = "io.rafttsdb",
    importOptions = {
      ImportOption.DoNotIncludeTests.class,
      WithoutTestJars.class,
      ArchitectureTest.NotGenerated.class
    })
final class ArchitectureTest {

  private static final String ROOT = "io.rafttsdb.";
  private static final String STORAGE_API = ROOT + "storage";
  private static final String BACKUP = STORAGE_API + ".backup";
  private static final String BELOW_NODE = "the modules below node";
  private static final String WIRE = ROOT + "wire..";

  /**
   * The layers, each with those that it stands on. It may use them and what they may use. A package
   * belongs to the layer with the longest name that it begins with.
   *
   * <p>Rules and alerts have no layer in the replica: their state is key-values of the Head, which
   * a transaction changes together with their samples.
   */
  private static final Map<String, List<String>> LAYERS =
      Map.ofEntries(
          layer("wire"),
          layer("protocol"),
          layer("storage.regex"),
          layer("storage.model", "storage.regex"),
          layer("storage.api", "storage.model"),
          layer("storage.compat", "storage.api"),
          layer("storage.manifest", "storage.compat"),
          layer("storage.file", "storage.api"),
          layer("storage.chunk", "storage.file"),
          layer("storage.index", "storage.file"),
          layer("storage.block", "storage.chunk", "storage.index"),
          layer("storage.block.merge", "storage.block"),
          layer("storage.head.chunkfile", "storage.chunk"),
          layer(
              "storage.head", "storage.block.merge", "storage.head.chunkfile", "storage.manifest"),
          layer("storage.shard.compact", "storage.block.merge", "storage.manifest"),
          layer("storage.shard.part", "storage.shard.compact", "storage.head"),
          layer("storage.shard", "storage.shard.part"),
          layer("storage.snapshot", "storage.shard"),
          layer("storage.backup", "storage.shard"),
          layer("storage", "storage.snapshot", "storage.backup"),
          layer("command", "storage.manifest"),
          layer("raft.log", "command"),
          layer("raft.ratis"),
          layer("raft.fault"),
          layer("raft.schedule", "raft.fault"),
          layer("raft.settings", "raft.log"),
          layer("raft.admission", "command", "storage"),
          layer("raft.check", "raft.log", "raft.schedule", "storage"),
          layer("raft.apply", "raft.check"),
          layer("raft.duty", "raft.log", "storage"),
          layer("raft", "raft.admission", "raft.apply", "raft.duty", "raft.ratis", "raft.settings"),
          layer("promql", "storage.model"),
          layer("client", "wire"),
          layer(BELOW_NODE, "raft", "promql", "client", "protocol"),
          layer("raft.offline", "raft"),
          layer("node.activity", "node.schedule"),
          layer("node.schedule", BELOW_NODE),
          layer("node.text", BELOW_NODE),
          layer("node.yaml", BELOW_NODE),
          layer("node.admission", "node.schedule"),
          layer("node.relabel", "node.yaml"),
          layer("node.http", "node.activity", "node.admission", "node.text"),
          layer("node.rules.template", "node.admission"),
          layer("node.config", "node.admission", "node.text"),
          layer("node.peer", "node.http"),
          layer("node.monitor", "node.admission", "node.http"),
          layer("node.cluster.identity", "node.config", "node.http"),
          layer("node.rules.file", "node.config", "node.rules.template", "node.yaml"),
          layer("node.web", "node.config", "node.http"),
          layer("node.security", "node.cluster.identity", "node.monitor"),
          layer("node.usage", "node.monitor"),
          layer("node.shard", "node.usage", "node.peer"),
          layer("node.diagnosis", "node.query", "node.cluster.messages"),
          layer("node.api", "node.shard"),
          layer("node.placement", "node.config", "node.shard"),
          layer("node.read", "node.api"),
          layer(
              "node.cluster.messages", "node.security", "node.cluster.identity", "node.placement"),
          layer("node.cluster.bootstrap", "node.cluster.messages", "raft.offline"),
          layer("node.cluster.leaders", "node.cluster.messages"),
          layer("node.settings", "node.placement", "node.relabel"),
          layer("node.cluster.replica", "node.cluster.bootstrap", "node.settings"),
          layer("node.cluster.healing", "node.cluster.replica"),
          layer("node.cluster.recovery", "node.cluster.replica"),
          layer("node.cluster.health", "node.cluster.bootstrap", "node.cluster.leaders"),
          layer("node.cluster.split", "node.cluster.recovery"),
          layer("node.cluster.members", "node.cluster.health"),
          layer("node.ha", "node.cluster.messages", "node.settings"),
          layer("node.query", "node.read", "node.settings"),
          layer("node.retention", "node.query"),
          layer("node.ingest", "node.api", "node.ha"),
          layer("node.cluster.moves", "node.cluster.members", "node.cluster.split"),
          layer("node.ingest.exposition", "node.ingest"),
          layer("node.ingest.otlp", "node.ingest"),
          layer("node.rules.state", "node.query", "node.rules.file"),
          layer("node.ingest.influx", "node.ingest", "node.query"),
          layer("node.rules.notify", "node.rules.state", "node.security"),
          layer("node.rules", "node.rules.notify"),
          layer("node.bucket", "node.config", "node.peer", "node.security"),
          layer("node.backup", "node.bucket", "node.cluster.bootstrap", "node.rules.state"),
          layer(
              "node",
              "node.backup",
              "node.diagnosis",
              "node.cluster.moves",
              "node.cluster.healing",
              "node.ingest.exposition",
              "node.ingest.influx",
              "node.ingest.otlp",
              "node.retention",
              "node.rules",
              "node.web"),
          layer("cli.terminal", "node"),
          layer("cli.format", "node"),
          layer("cli.command", "cli.terminal"),
          layer("cli.demo", "cli.command"),
          layer("cli.cluster", "cli.backup"),
          layer("cli.samples", "cli.command", "cli.format"),
          layer("cli.backup", "cli.command", "cli.format"),
          layer("cli.rules", "cli.backup"),
          layer("cli.diagnosis", "cli.command"),
          layer("cli", "cli.diagnosis", "cli.cluster", "cli.demo", "cli.rules", "cli.samples"));

  /** The packages of the storage that other modules may not use. */
  private static final Pattern INTERNAL =
      Pattern.compile(
          "io\\.rafttsdb\\.storage\\.(?!(regex|model|api|manifest|backup)\\b)[a-z][\\w.]*");

  private static final DescribedPredicate<JavaClass> IS_INTERNAL =
      describe(
          "are internal to the storage", type -> INTERNAL.matcher(type.getPackageName()).matches());

  /** Generated classes are not held to the rules, but their uses are. */
  static final class NotGenerated implements ImportOption {
    @Override
    public boolean includes(Location location) {
      return !location.contains("/io/rafttsdb/protocol/");
    }
  }

  private static Map.Entry<String, List<String>> layer(String name, String... below) {
    return Map.entry(name, List.of(below));
  }

  /** Without it a module that is missing from the class path would keep every rule. */
  @ArchTest
  static void everyModuleIsLookedAt(JavaClasses classes) {
    Stream.of(
            "io.rafttsdb.storage.Shard",
            "io.rafttsdb.promql.PromQl",
            "io.rafttsdb.command.LogCommand",
            "io.rafttsdb.raft.ShardReplica",
            "io.rafttsdb.client.RaftTsdbClient",
            "io.rafttsdb.wire.ProtoReader",
            "io.rafttsdb.node.Node")
        .forEach(name -> assertThat(classes.contain(name)).as("class %s found", name).isTrue());
    assertThat(classes.contain(ArchitectureTest.class)).as("tests are left out").isFalse();
  }

  @ArchTest
  static void importsPointDownwardsOnly(JavaClasses classes) {
    List<String> upwards = new ArrayList<>();
    for (JavaClass type : classes) {
      Set<String> allowed = withAllBelow(layerOf(type)).collect(Collectors.toSet());
      for (Dependency use : type.getDirectDependenciesFromSelf()) {
        JavaClass used = use.getTargetClass().getBaseComponentType();
        if (used.getName().startsWith(ROOT) && !allowed.contains(layerOf(used))) {
          upwards.add(use.getDescription());
        }
      }
    }
    assertThat(upwards).as("uses that LAYERS does not allow").isEmpty();
  }

  /**
   * Each package of the storage, the replica, the node and the command line needs a line of its
   * own.
   */
  private static String layerOf(JavaClass type) {
    String name = type.getPackageName().substring(ROOT.length());
    return LAYERS.keySet().stream()
        .filter(layer ->
            name.equals(layer)
                || (layer.matches("promql|client|protocol") && name.startsWith(layer + ".")))
        .max(Comparator.comparingInt(String::length))
        .orElseThrow(() -> new AssertionError("expected a line in LAYERS for " + name));
  }

  private static Stream<String> withAllBelow(String layer) {
    return Stream.concat(
        Stream.of(layer),
        LAYERS.getOrDefault(layer, List.of()).stream().flatMap(ArchitectureTest::withAllBelow));
  }

  @ArchTest
  static final ArchRule oneClassChangesVoters =
      noClasses()
          .that()
          .doNotHaveSimpleName("VoterChange")
          .should()
          .callMethod(
              RaftGroupAdmin.class,
              "change",
              Membership.class,
              List.class,
              List.class,
              RaftGroupAdmin.WaitPolicy.class)
          .because("VoterRules must judge every change");

  @ArchTest
  static final ArchRule noModuleReachesPastTheShardAndTheDataModel =
      noClasses()
          .that()
          .resideOutsideOfPackage(STORAGE_API + "..")
          .should()
          .dependOnClassesThat(IS_INTERNAL)
          .because("Shard is the only API of the storage");

  /** Class files don't show constants, and the node does not see the modules above it. */
  @ArchTest
  static void noSourceOfAnotherModuleNamesWhatIsInternal(JavaClasses unused) throws IOException {
    Path top = Path.of("..");
    List<Path> sources = new ArrayList<>();
    for (Path parent : List.of(top, top.resolve("examples"))) {
      try (DirectoryStream<Path> modules = Files.newDirectoryStream(parent)) {
        for (Path module : modules) {
          sources.addAll(module.endsWith("tsdb-storage") ? List.of() : mainSources(module));
        }
      }
    }
    assertThat(sources)
        .anyMatch(source -> source.startsWith(top.resolve("benchmarks")))
        .noneMatch(source -> source.toString().contains("io/rafttsdb/storage/"));
    List<String> named = new ArrayList<>();
    for (Path source : sources) {
      INTERNAL
          .matcher(Files.readString(source))
          .results()
          .forEach(name -> named.add(source + ": " + name.group()));
    }
    assertThat(named).isEmpty();
  }

  private static List<Path> mainSources(Path module) throws IOException {
    Path main = module.resolve("src/main/java");
    try (Stream<Path> files = Files.isDirectory(main) ? Files.walk(main) : Stream.empty()) {
      return files.filter(Files::isRegularFile).toList();
    }
  }

  /** So the other classes of its package are no further doors. Records are values. */
  @ArchTest
  static void onlyTheShardAndItsViewsHandOutTheRestOfItsPackage(JavaClasses classes) {
    assertThat(publicCodeOf(STORAGE_API, classes))
        .filteredOn(code ->
            !code.getOwner().isRecord()
                && !code.getOwner().getSimpleName().matches("Shard(Reader|Files)?"))
        .isNotEmpty()
        .filteredOn(
            code -> code.isConstructor() || code.getModifiers().contains(JavaModifier.STATIC))
        .isEmpty();
  }

  /** Its constructors are public only because {@code ShardFiles} is in another package. */
  @ArchTest
  static void onlyTheStorageCreatesTheClassesOfBackups(JavaClasses classes) {
    assertThat(publicCodeOf(BACKUP, classes))
        .filteredOn(code -> !code.getOwner().isRecord())
        .filteredOn(
            code -> code.isConstructor() || code.getModifiers().contains(JavaModifier.STATIC))
        .isNotEmpty()
        .allSatisfy(code ->
            assertThat(code.getAccessesToSelf())
                .allMatch(
                    access -> access.getOriginOwner().getName().startsWith(STORAGE_API + ".")));
  }

  @ArchTest
  static void theDoorHandsOutNothingInternal(JavaClasses classes) {
    assertThat(Stream.of(STORAGE_API, BACKUP).flatMap(name -> publicCodeOf(name, classes).stream()))
        .isNotEmpty()
        .filteredOn(
            code -> code.getReturnType().getAllInvolvedRawTypes().stream().anyMatch(IS_INTERNAL))
        .isEmpty();
  }

  private static List<JavaCodeUnit> publicCodeOf(String packageName, JavaClasses classes) {
    return classes.getPackage(packageName).getClasses().stream()
        .filter(type -> type.getModifiers().contains(JavaModifier.PUBLIC))
        .flatMap(type -> type.getCodeUnits().stream())
        .filter(code -> code.getModifiers().contains(JavaModifier.PUBLIC))
        .toList();
  }

  @ArchTest
  static final ArchRule theStorageHasNoNetwork =
      noClasses()
          .that()
          .resideInAPackage(STORAGE_API + "..")
          .should()
          .dependOnClassesThat()
          .haveNameMatching("java\\.net\\.(?!URL(En|De)coder).*")
          .because("its owner gives it other nodes as a RemoteShard");

  @ArchTest
  static final ArchRule theMessagesStandAlone =
      noClasses()
          .that()
          .resideInAPackage(WIRE)
          .should()
          .dependOnClassesThat()
          .resideOutsideOfPackages(WIRE, "java..", "org.jspecify..")
          .because("they come with the client into every application");

  @ArchTest
  static final ArchRule onlyTheServerUsesProtobufJava =
      noClasses()
          .that()
          .resideOutsideOfPackage("io.rafttsdb.node..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("com.google.protobuf..")
          .because("an application that uses the client may have another version of it");

  @ArchTest
  static final ArchRule noPackagesKnowEachOtherInACircle =
      slices().matching("io.rafttsdb.(**)").should().beFreeOfCycles();

  @ArchTest
  static final ArchRule ratisIsSeenByTheReplicaOnly =
      noClasses()
          .that()
          .resideOutsideOfPackage("io.rafttsdb.raft..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("org.apache.ratis..")
          .because("ShardReplica is the API of Raft; hand its values on, not Ratis's");

  @ArchTest
  static final ArchRule allReflectionIntoRatisIsInOneClass =
      noClasses()
          .that()
          .resideInAPackage("io.rafttsdb.raft..")
          .and()
          .doNotHaveSimpleName("RatisInternals")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("java.lang.reflect")
          .because("RatisInternals resolves it at startup, and not during an outage");

  @ArchTest
  static final ArchRule nettyIsSeenByTheServerAndTheTransportOnly =
      noClasses()
          .that()
          .resideOutsideOfPackages("io.rafttsdb.node.http..", "io.rafttsdb.node.peer..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("io.netty..")
          .because("handlers take an HttpRequest and give an HttpReply");

  @ArchTest
  static final ArchRule theAwsSdkIsSeenByTheBucketOnly =
      noClasses()
          .that()
          .resideOutsideOfPackage("io.rafttsdb.node.bucket")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("software.amazon..")
          .because("the test kit runs a node without it");

  @ArchTest static final ArchTests bans = ArchTests.in(Bans.class);

  @ArchTest static final ArchTests node = ArchTests.in(NodeBoundaries.class);
}
