package io.rafttsdb.node.http;

import static java.util.Objects.requireNonNull;

import io.netty.util.AsciiString;
import io.rafttsdb.node.http.AccessCheck.Decision;
import io.rafttsdb.node.http.AccessCheck.Pass;
import io.rafttsdb.node.http.AccessCheck.Refusal;
import io.rafttsdb.storage.api.TenantSettings;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses the tenant of a request from its user and its header, and makes it the request's {@link
 * UserLabel}. Thread-safe.
 */
public final class TenantCheck {
  public static final String HEADER = "X-Scope-OrgID";

  /** On a forwarded write of a user with a label: its tenant, or {@link #ANY} without one. */
  public static final String FORWARDED_HEADER = "X-Raft-Tsdb-Restricted";

  /** Among a user's tenants, it stands for all. */
  public static final String ANY = "*";

  public static final String JUST_SET =
      "the setting tenant_label has just reached this node; retry the request";

  static final AsciiString HEADER_NAME = new AsciiString(HEADER);

  private static final Logger log = LoggerFactory.getLogger(TenantCheck.class);

  /** The setting tenant_label, as this node knows it. */
  @FunctionalInterface
  public interface Source {
    /** Empty without tenants; null while this node can't tell. Never blocks. */
    @Nullable String label();

    /** Waits until the label is up to date; false if that fails. */
    default boolean confirm() throws InterruptedException {
      return true;
    }
  }

  private final Source source;
  private final LogGate ignored = new LogGate(Duration.ofHours(1));

  public TenantCheck(Source source) {
    this.source = source;
  }

  /** Follows the {@link AccessCheck}. {@code named} has the values of the header. Never blocks. */
  Decision check(Pass pass, Access needed, List<String> named, Supplier<String> address) {
    boolean needsLabel = !named.isEmpty() || (!pass.tenants().isEmpty() && needed != Access.PAGE);
    if (needed == Access.ANYONE || (!needsLabel && pass.label() == null)) {
      return pass;
    }
    String label = source.label();
    if (label == null) {
      return needsLabel
          ? new Refusal(
              503, "this node is not ready: it does not know yet whether the cluster has tenants")
          : pass;
    }
    if (!label.isEmpty()) {
      return choose(pass, needed, named, label);
    }
    if (!pass.tenants().isEmpty()) { // not 403, on which senders drop their samples
      return new Refusal(
          503, "user " + pass.user() + " has tenants, but the setting tenant_label is not set yet");
    }
    if (needsLabel && ignored.pass()) {
      log.warn(
          "{} sends the header {}, which is ignored: all tenants share series and rules. To keep them apart, set tenant_label (docs/tenants.md)",
          address.get(),
          HEADER);
    }
    return pass;
  }

  private static Decision choose(Pass pass, Access needed, List<String> named, String label) {
    UserLabel own = pass.label();
    if (own != null && !own.name().equals(label)) {
      return new Refusal(
          403,
          "user "
              + pass.user()
              + " has the label "
              + own
              + ", but tenant_label is "
              + label
              + ": give the user a label of that name");
    }
    if (named.size() > 1
        || (named.isEmpty() ? own == null : !TenantSettings.isName(named.getFirst()))) {
      return new Refusal( // the Java client recognizes a cluster with tenants by these words
          400,
          "expected the header "
              + HEADER
              + " once, with one tenant of "
              + TenantSettings.NAME_FORM
              + ", got "
              + (named.isEmpty() ? "none" : '"' + Caller.claim(String.join(", ", named)) + '"'));
    }
    String tenant = named.isEmpty() ? requireNonNull(own).value() : named.getFirst();
    if (own != null ? !own.value().equals(tenant) : !mayName(pass.tenants(), tenant)) {
      return new Refusal(403, "user " + pass.user() + " does not belong to tenant " + tenant);
    }
    if (!needed.allowsLabel()) {
      return new Refusal(
          403,
          "this path is for the whole cluster, not for tenant "
              + tenant
              + ": call it without the header "
              + HEADER);
    }
    Set<Access> rights = EnumSet.copyOf(pass.rights());
    rights.removeIf(each -> !each.allowsLabel());
    return new Pass(pass.user(), new UserLabel(label, tenant, true), pass.tenants(), rights);
  }

  static boolean mayName(Set<String> tenants, String tenant) {
    return tenants.isEmpty() || tenants.contains(ANY) || tenants.contains(tenant);
  }

  /**
   * In a cluster without tenants all rules are the operator's, and closed to users with a label.
   */
  Access narrowed(Access needed, String path) {
    if (!Router.isOfRules(path) || !"".equals(source.label())) {
      return needed;
    }
    return needed == Access.READ_OWN
        ? Access.READ
        : needed == Access.WRITE_OWN ? Access.WRITE : needed;
  }

  private boolean hasTenants() {
    String label = source.label();
    return label != null && !label.isEmpty();
  }

  /**
   * For the thread of a request that {@linkplain HttpRequest#predatesTenants passed without a
   * tenant}; null if it may go on. A node that lags must not let it delete the series or rules of
   * all.
   */
  @Nullable HttpReply recheck(HttpRequest request, Access needed) throws InterruptedException {
    if (needed == Access.ANYONE || !request.predatesTenants()) {
      return null;
    }
    if ((needed == Access.ADMIN_OWN || needed == Access.WRITE_OWN || needed == Access.WRITE)
        && request.header(HEADER) != null
        && !source.confirm()) {
      return HttpReply.unavailable(
          "this node can't confirm that the header "
              + HEADER
              + " is to be ignored; retry the request");
    }
    return hasTenants() ? HttpReply.unavailable(JUST_SET) : null;
  }
}
