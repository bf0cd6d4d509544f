package oncelog.authorization;

import java.io.IOException;
import java.util.Map;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/** Random requests of some APIs for one broker. Only the ids that it assigned depend on it. */
interface Requests {
  /** Makes a request that can be encoded in the given version. */
  interface Maker {
    ApiMessage make(int version) throws IOException;
  }

  Map<ApiKeys, Maker> makers();

  /** Remembers the ids that later requests need. */
  default void observe(ApiMessage request, ApiMessage response) {}
}
