package io.rafttsdb.node.diagnosis;

import static java.util.Objects.requireNonNullElse;

import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.api.ReadyShards;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.UserLabel;
import io.rafttsdb.node.query.ReadEndpoints;
import io.rafttsdb.node.usage.TenantReport;
import io.rafttsdb.node.usage.TenantUsage;
import io.rafttsdb.storage.api.TenantSettings;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Joins the tenants' series, which the shards count, with their requests, which the nodes count.
 */
public record TenantReports(OtherNodes nodes, TenantUsage usage, ReadEndpoints reads) {

  HttpReply answer(HttpRequest request, boolean isLocal) throws ApiError, InterruptedException {
    TenantSettings settings = TenantSettings.in(ReadyShards.of(nodes.table()).settings());
    UserLabel own = request.userLabel();
    if (!settings.isOn() || request.predatesTenants()) {
      return DiagnosisEndpoints.reply(TenantReport.of("", List.of(), List.of()));
    }
    String name = own != null ? own.value() : requireNonNullElse(request.parameter("tenant"), "");
    if (isLocal) {
      return DiagnosisEndpoints.reply(usage.report(name));
    }
    if (own == null && !name.isEmpty() && !TenantSettings.isName(name)) {
      throw ApiError.badParameter("tenant", "expected " + TenantSettings.NAME_FORM);
    }
    var answers =
        nodes.gather(DiagnosisEndpoints.TENANTS_ROUTE, Map.of("tenant", name), usage.report(name));
    Map<String, TenantReport.Requests> requests = new HashMap<>();
    (name.isEmpty() ? settings.overrides().keySet() : Set.of(name))
        .forEach(each -> requests.put(each, TenantReport.Requests.NONE));
    answers
        .byNode()
        .values()
        .forEach(report ->
            report
                .tenants()
                .forEach(each ->
                    requests.merge(each.name(), each.requests(), TenantReport.Requests::plus)));
    return reads.tenantSeries(
        request,
        name.isEmpty() ? null : new UserLabel(settings.label(), name, true),
        series ->
            DiagnosisEndpoints.reply(
                TenantReport.of(
                        settings.label(), joined(series, requests, settings), answers.silent())
                    .shortened()));
  }

  private static List<TenantReport.Tenant> joined(
      Map<String, TenantReport.Tenant> series,
      Map<String, TenantReport.Requests> requests,
      TenantSettings settings) {
    return Stream.concat(series.keySet().stream(), requests.keySet().stream())
        .distinct()
        .map(name -> {
          TenantReport.Tenant stored = series.get(name);
          return new TenantReport.Tenant(
              name,
              stored == null ? 0 : stored.series(),
              settings.seriesMaxOf(name),
              stored == null ? List.of() : stored.largestMetrics(),
              requests.getOrDefault(name, TenantReport.Requests.NONE));
        })
        .toList();
  }
}
