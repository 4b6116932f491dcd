package io.rafttsdb.node.simulation;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/** The random choices of one seed, beginning with the features that it uses. */
record Chance(SplittableRandom random, Set<Feature> features) {

  /** Most seeds use nearly everything; the others half, since one feature may hide another. */
  static Chance of(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    double share = random.nextInt(3) == 0 ? 0.5 : 0.9;
    Set<Feature> features = EnumSet.allOf(Feature.class);
    features.removeIf(_ -> random.nextDouble() > share);
    return new Chance(random, features);
  }

  boolean uses(Feature feature) {
    return features.contains(feature);
  }

  boolean oneIn(int times) {
    return random.nextInt(times) == 0;
  }

  /** Never if the seed does not use the feature. */
  boolean oneIn(int times, Feature feature) {
    return uses(feature) && oneIn(times);
  }

  /** Mostly if the seed uses the feature, so that a change of the settings may turn it off. */
  boolean mostly(Feature feature) {
    return uses(feature) && !oneIn(8);
  }

  int below(int bound) {
    return random.nextInt(bound);
  }

  long between(long min, long end) {
    return random.nextLong(min, end);
  }

  <T> T oneOf(List<T> choices) {
    return choices.get(below(choices.size()));
  }
}
