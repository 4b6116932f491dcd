package io.rafttsdb.testing;

import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.params.provider.AnnotationBasedArgumentsProvider;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.support.ParameterDeclarations;

/** Gives a {@link SeededTest} its seeds. */
final class SeedArguments extends AnnotationBasedArgumentsProvider<SeededTest> {

  @Override
  protected Stream<Arguments> provideArguments(
      ParameterDeclarations parameters, ExtensionContext context, SeededTest test) {
    int quick = test.quick() > 0 ? test.quick() : Math.ceilDiv(test.value(), 4);
    int count = Scope.size(quick, test.value(), Math.max(test.value(), test.all()));
    return LongStream.concat(Seeds.takeOrFillTheTime(count), LongStream.of(test.regressions()))
        .distinct()
        .mapToObj(Arguments::of);
  }
}
