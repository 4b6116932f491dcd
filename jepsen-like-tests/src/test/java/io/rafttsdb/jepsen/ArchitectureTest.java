package io.rafttsdb.jepsen;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.junit.ArchTests;
import com.tngtech.archunit.lang.ArchRule;
import io.rafttsdb.node.Bans;

/**
 * What the modules for applications may know, which the node's own test of this name can't see: it
 * is below them.
 */
@AnalyzeClasses(
    packages = {"io.rafttsdb.testkit", "io.rafttsdb.metrics"},
    importOptions = ImportOption.DoNotIncludeTests.class)
final class ArchitectureTest {

  private static final String CLIENT = "io.rafttsdb.client";
  private static final String TESTKIT = "io.rafttsdb.testkit..";
  private static final String METRICS = "io.rafttsdb.metrics..";

  /** Without it a module that is missing from the class path would keep every rule. */
  @ArchTest
  static void everyModuleIsLookedAt(JavaClasses classes) {
    assertThat(classes.contain("io.rafttsdb.testkit.RaftTsdbExtension")).isTrue();
    assertThat(classes.contain("io.rafttsdb.metrics.RaftTsdbMeterRegistry")).isTrue();
  }

  @ArchTest
  static final ArchRule theMetricsKnowOnlyTheClient =
      knowsOnly(METRICS, METRICS, CLIENT)
          .because("an application that measures gets few dependencies");

  @ArchTest
  static final ArchRule theTestKitStartsANodeAsAnybodyWould =
      knowsOnly(
              TESTKIT,
              TESTKIT,
              CLIENT,
              "io.rafttsdb.node",
              "io.rafttsdb.node.config",
              "io.rafttsdb.node.cluster.identity")
          .because("what a test sees must be what a cluster does");

  @ArchTest static final ArchTests bans = ArchTests.in(Bans.class);

  /** Of this project's own packages. */
  private static ArchRule knowsOnly(String who, String... allowed) {
    return classes()
        .that()
        .resideInAPackage(who)
        .should()
        .onlyDependOnClassesThat(
            not(resideInAPackage("io.rafttsdb..")).or(resideInAnyPackage(allowed)));
  }
}
