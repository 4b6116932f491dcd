package io.rafttsdb.node.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpVersion;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class OtherSitesTest {

  @ParameterizedTest
  @CsvSource({
    "POST, ADMIN, false, '', false",
    "POST, ADMIN, false, Sec-Fetch-Site=cross-site, true",
    "DELETE, WRITE, true, Sec-Fetch-Site=same-site;Origin=http://node:9090, true",
    "POST, ADMIN, true, Sec-Fetch-Site=same-origin;Origin=https://proxy, false",
    "POST, ADMIN, true, Sec-Fetch-Site=none, false",
    "POST, ADMIN, false, Origin=http://node:9090, false",
    "POST, ADMIN, false, Origin=http://node:3000, true",
    "POST, ADMIN, false, Origin=null, true",
    "POST, ADMIN, false, Origin=http://proxy;X-Forwarded-Host=proxy:80, false",
    "POST, ADMIN, true, Sec-Fetch-Site=cross-site;Origin=https://listed, false",
    "POST, ADMIN, true, Sec-Fetch-Site=cross-site;Authorization=Bearer s, false",
    "POST, ADMIN, true, Sec-Fetch-Site=cross-site;Authorization=Basic s, true",
    "POST, ADMIN, false, Sec-Fetch-Site=cross-site;Authorization=Bearer s, true",
    "POST, SEND, false, Sec-Fetch-Site=cross-site, false",
    "POST, SEND, true, Sec-Fetch-Site=cross-site, true",
    "POST, READ_OWN, true, Sec-Fetch-Site=cross-site, false",
    "GET, READ, true, Sec-Fetch-Site=cross-site, false",
    "GET, ADMIN, true, Sec-Fetch-Site=cross-site, true"
  })
  void onlyChangesOfOtherSitesAreRefused(
      String method, Access needed, boolean hasUsers, String headers, boolean isRefused) {
    var head =
        new DefaultHttpRequest(
            HttpVersion.HTTP_1_1, HttpMethod.valueOf(method), "/api/v1/cluster/any");
    Pattern.compile("([^;=]+)=([^;]+)")
        .matcher("Host=node:9090;" + headers)
        .results()
        .forEach(each -> head.headers().set(each.group(1), each.group(2)));

    assertThat(new OtherSites(List.of("https://listed")).refuses(head, needed, hasUsers))
        .isEqualTo(isRefused);
  }
}
