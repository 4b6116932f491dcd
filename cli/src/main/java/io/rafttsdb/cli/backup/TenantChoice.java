package io.rafttsdb.cli.backup;

import io.rafttsdb.storage.model.Labels;

/** What {@code import --tenant} does with the series of a source whose blocks name no tenant. */
final class TenantChoice {

  static final TenantChoice NONE = new TenantChoice("", "", false);

  private final String label;
  private final String tenant;
  private final boolean selects;
  private Labels unnamed = Labels.EMPTY;
  private boolean sawNamed;

  /**
   * @param label empty if no tenant is chosen
   * @param selects whether the source has tenants by that label, as a backup has. Otherwise all its
   *     series become the tenant's
   */
  TenantChoice(String label, String tenant, boolean selects) {
    this.label = label;
    this.tenant = tenant;
    this.selects = selects;
  }

  /** The source may be an export of several tenants, or the label may be a team's own. */
  static final class NamesAnother extends RuntimeException {
    private static final long serialVersionUID = 1;

    private NamesAnother(Labels series, TenantChoice choice) {
      super(
          series
              + " may be another tenant's, or the operator's. Export only the series of "
              + choice.tenant
              + "; or if all are its own, pass --label "
              + choice.label
              + "="
              + choice.tenant
              + " instead of --tenant");
    }
  }

  String label() {
    return label;
  }

  String tenant() {
    return tenant;
  }

  boolean selects() {
    return selects;
  }

  /** Whether all series of the source are to become the tenant's. */
  boolean assigns() {
    return !label.isEmpty() && !selects;
  }

  /**
   * Throws {@link NamesAnother} if that is in doubt: a series names another tenant, or only some of
   * the series seen so far name this one.
   */
  boolean takes(Labels series) {
    if (!assigns()) {
      return label.isEmpty() || series.get(label).equals(tenant);
    }
    if (!series.has(label)) {
      unnamed = series;
    } else if (series.get(label).equals(tenant)) {
      sawNamed = true;
    } else {
      throw new NamesAnother(series, this);
    }
    if (sawNamed && !unnamed.isEmpty()) {
      throw new NamesAnother(unnamed, this);
    }
    return true;
  }
}
