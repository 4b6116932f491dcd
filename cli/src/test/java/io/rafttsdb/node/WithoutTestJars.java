package io.rafttsdb.node;

import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.core.importer.Location;

/** ArchUnit recognizes tests by their directory, so it would take a jar of them for main code. */
final class WithoutTestJars implements ImportOption {
  @Override
  public boolean includes(Location location) {
    return !location.contains("-tests.jar") && !location.contains("/io/rafttsdb/testing/");
  }
}
