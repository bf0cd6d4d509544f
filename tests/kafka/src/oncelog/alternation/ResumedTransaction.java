package oncelog.alternation;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.List;
import oncelog.support.Broker;
import oncelog.support.Wait;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.EndTxnResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.utils.Utils;

/** Commits a transaction that began on the previous broker, for which KafkaProducer has no API. */
final class ResumedTransaction {
  private static final short END_TXN_VERSION = 3;

  private ResumedTransaction() {}

  static void commit(Broker broker, String id) throws Exception {
    var open = broker.clients().admin().describeTransactions(List.of(id)).description(id).get();
    var request = new EndTxnRequestData().setTransactionalId(id).setCommitted(true)
        .setProducerId(open.producerId()).setProducerEpoch((short) open.producerEpoch());
    Wait.until("the commit of " + id, () -> {
      Errors error = exchange(broker.port(), request);
      if (error.exception() instanceof RetriableException) {
        return false;
      }
      assertEquals(Errors.NONE, error, "EndTxn for " + id);
      return true;
    });
  }

  private static Errors exchange(int port, EndTxnRequestData request) throws IOException {
    var header = new RequestHeader(ApiKeys.END_TXN, END_TXN_VERSION, "resumed", 1);
    byte[] bytes = Utils.toArray(
        RequestUtils.serialize(header.data(), header.headerVersion(), request, END_TXN_VERSION));
    try (Socket socket = new Socket("127.0.0.1", port)) {
      socket.setSoTimeout((int) Wait.LIMIT.toMillis());
      socket.getOutputStream().write(
          ByteBuffer.allocate(4 + bytes.length).putInt(bytes.length).put(bytes).array());
      var input = new DataInputStream(socket.getInputStream());
      ByteBuffer response = ByteBuffer.wrap(input.readNBytes(input.readInt()));
      return ((EndTxnResponse) AbstractResponse.parseResponse(response, header)).error();
    }
  }
}
