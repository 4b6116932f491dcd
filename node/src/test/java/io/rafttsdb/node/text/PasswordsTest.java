package io.rafttsdb.node.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.rafttsdb.node.settings.SettingsRequest;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PasswordsTest {

  @ParameterizedTest
  @ValueSource(strings = {"Qx7Lm2", "Qx7/Lm2", "Qx7@Lm2", "/Qx7", "7/Lm2", "Qx7,Lm2", "Qx7?$1#\\"})
  void aTextKeepsAllButTheCredentials(String password) {
    assertThat(Passwords.hiddenInText("{\"a\":\"http://u:" + password + "@am/$x\",\"b\":\"c@d\"}"))
        .isEqualTo("{\"a\":\"http://xxx@am/$x\",\"b\":\"c@d\"}");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "http://u:Qx7/Lm2@am",
        "http://u:Qx7@Lm2@am",
        "http://u:/Qx7Lm2@am",
        "http://u:7/Lm2@am",
        "http://u:Qx7,Lm2@am",
        "http://u:Qx7 \"Lm2@am",
        "http://u:Qx7?Lm2@am",
        "u:Qx7://Lm2@am",
        "http://one,http://u:Qx7@am",
        "http://am?token=Qx7",
        "http://am?user=a@b&token=Qx7"
      })
  void anAddressWithASecretIsRefusedAndNotRepeated(String address) {
    assertThat(Passwords.hiddenInAddress(address)).doesNotContain("Qx7", "Lm2");
    for (String setting : List.of("alertmanagers", "external_url")) {
      assertThatIllegalArgumentException()
          .isThrownBy(() -> SettingsRequest.parse(Map.of(setting, List.of(address))))
          .withMessageNotContainingAny("Qx7", "Lm2");
    }
  }

  @Test
  void anAnswerLosesTheSecretEvenIfItIsCutOffWithinIt() {
    assertThat(Passwords.hiddenInAnswer("bad Qx7Lm2Vb, as in Qx7Lm", "Qx7Lm2Vb"))
        .isEqualTo("bad xxx, as in xxx");
    assertThat(Passwords.hiddenInAnswer("no Q", "Qx7Lm2Vb")).isEqualTo("no Q");
  }

  @Test
  void anAtSignInAPathIsNoPassword() {
    for (String text : List.of("https://proxy/@team", "http://am:9093/@a,https://q/@b")) {
      Map<String, List<String>> url = Map.of("alertmanagers", List.of(text));
      assertThat(SettingsRequest.parse(url).ofRules()).containsValue(text);
    }
  }
}
