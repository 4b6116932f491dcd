package io.rafttsdb.node.rules;

import io.rafttsdb.storage.model.RequestBudget;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.composer.Composer;
import org.yaml.snakeyaml.events.Event;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.parser.Parser;
import org.yaml.snakeyaml.parser.ParserImpl;
import org.yaml.snakeyaml.reader.StreamReader;
import org.yaml.snakeyaml.resolver.Resolver;

/**
 * Builds a YAML tree within a budget. Two characters make a node of some 200 bytes, so the length
 * of a text says little about its tree; the nodes are charged as they are read.
 */
final class ChargedYaml implements Parser {

  /** A node with its marks, its string and its place in its parent. */
  private static final long NODE_BYTES = 224;

  /** The text of the scalars, and the reader's code points, which the marks hold on to. */
  private static final long CHARACTER_BYTES = 8;

  private static final int EVENTS_PER_CHARGE = 256;

  private final Parser parser;
  private final RequestBudget budget;
  private int events;

  private ChargedYaml(Parser parser, RequestBudget budget) {
    this.parser = parser;
    this.budget = budget;
  }

  /** The root of the only document, or null if there is none. The tree stays charged. */
  static @Nullable Node compose(String yaml, LoaderOptions options, RequestBudget budget) {
    budget.charge(CHARACTER_BYTES * yaml.length());
    Parser parser = new ChargedYaml(new ParserImpl(new StreamReader(yaml), options), budget);
    return new Composer(parser, new Resolver(), options).getSingleNode();
  }

  @Override
  public boolean checkEvent(Event.ID choice) {
    return parser.checkEvent(choice);
  }

  @Override
  public Event peekEvent() {
    return parser.peekEvent();
  }

  @Override
  public Event getEvent() {
    if (events++ % EVENTS_PER_CHARGE == 0) {
      budget.checkDeadline();
      budget.charge(NODE_BYTES * EVENTS_PER_CHARGE);
    }
    return parser.getEvent();
  }
}
