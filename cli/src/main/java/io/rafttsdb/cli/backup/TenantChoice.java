package io.rafttsdb.cli.backup;

import io.rafttsdb.storage.model.Labels;

/**
 * What {@code import --tenant} does with the series of a source whose blocks name no tenant.
 *
 * @param label empty if no tenant is chosen
 * @param selects whether the source has tenants by that label, as a backup has. Otherwise all its
 *     series become the tenant's
 */
record TenantChoice(String label, String tenant, boolean selects) {

  static final TenantChoice NONE = new TenantChoice("", "", false);

  /** The source may be an export of several tenants, or the label may be a team's own. */
  static final class NamesAnother extends RuntimeException {
    private static final long serialVersionUID = 1;

    private NamesAnother(Labels series, TenantChoice choice) {
      super(
          series
              + " may be another tenant's. Export only the series of "
              + choice.tenant
              + "; or if all are its own, pass --label "
              + choice.label
              + "="
              + choice.tenant
              + " instead of --tenant");
    }
  }

  /** Throws {@link NamesAnother} if that is in doubt. */
  boolean takes(Labels series) {
    if (label.isEmpty() || series.get(label).equals(tenant)) {
      return true;
    }
    if (!selects && series.has(label)) {
      throw new NamesAnother(series, this);
    }
    return !selects;
  }
}
