import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.requests.ResponseHeader;

/**
 * Responds to each request as Apache Kafka does if its handler throws an exception. No request to a real broker causes that for
 * every API. The argument is a port on loopback. See injected_errors_test.go.
 */
public final class FailingBroker {
  private FailingBroker() {}

  public static void main(String[] args) throws IOException {
    try (var server = new ServerSocket(Integer.parseInt(args[0]), 0, InetAddress.getLoopbackAddress())) {
      while (true) {
        try (Socket client = server.accept()) {
          serve(new DataInputStream(client.getInputStream()), new DataOutputStream(client.getOutputStream()));
        } catch (IOException | RuntimeException e) {
          System.err.println("a connection has ended: " + e);
        }
      }
    }
  }

  private static void serve(DataInputStream in, DataOutputStream out) throws IOException {
    while (true) {
      ByteBuffer response = respond(ByteBuffer.wrap(in.readNBytes(in.readInt())));
      out.writeInt(response.remaining());
      out.write(response.array(), response.position(), response.remaining());
    }
  }

  private static ByteBuffer respond(ByteBuffer frame) {
    RequestHeader header = RequestHeader.parse(frame);
    AbstractRequest request = AbstractRequest.parseRequest(header.apiKey(), header.apiVersion(), new ByteBufferAccessor(frame)).request;
    AbstractResponse response = request.getErrorResponse(0, Errors.UNKNOWN_SERVER_ERROR.exception());
    ResponseHeader responseHeader = header.toResponseHeader();
    return RequestUtils.serialize(responseHeader.data(), responseHeader.headerVersion(), response.data(), header.apiVersion());
  }
}
