package oncelog.support;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;

/** The exit status, standard output and standard error of a finished process. */
public record Outcome(int status, String out, String err) {
  /** Asserts that the exit status is 0. */
  public Outcome ok() {
    assertEquals(0, status, () -> "exit status; output:\n" + out + err);
    return this;
  }

  /** Parses the standard output. */
  public JsonNode json() throws IOException {
    return new ObjectMapper().readTree(out);
  }
}
