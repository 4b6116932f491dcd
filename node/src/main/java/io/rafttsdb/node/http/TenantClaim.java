package io.rafttsdb.node.http;

import io.rafttsdb.storage.api.TenantSettings;
import org.jspecify.annotations.Nullable;

/**
 * The tenant in the header of a request whose login was refused.
 *
 * @param isListed whether the users file names it for that user; if not, anybody may have made it
 *     up
 */
public record TenantClaim(String tenant, boolean isListed) {

  /** Null unless the user could have named this tenant. One with a label needs no claim. */
  static @Nullable TenantClaim of(AccessCheck.Pass user, @Nullable String header) {
    if (header == null
        || user.user().isEmpty()
        || user.label() != null
        || !TenantSettings.isName(header)) {
      return null;
    }
    return TenantCheck.mayName(user.tenants(), header)
        ? new TenantClaim(header, user.tenants().contains(header))
        : null;
  }
}
