import Base
import Cryptography
import EventLoop
import HTTP
import Transport

/// Downloads manifests by URL. The system's CA certificates verify the servers.
struct ManifestDownloader {
  let loop: EventLoop

  private static let timeout = Duration.seconds(60)

  func download(of address: String) async throws -> Bytes {
    let url: URL
    do { url = try URL(address) } catch {
      throw ObjectCommandError("error: \"\(address)\" is not a valid URL: \(error)")
    }
    let tls = try TLSContext(.client(trustedFile: nil, protocols: ["http/1.1"]))
    let client = ExternalHTTPClient(
      loop: loop, settings: ChannelSettings(tls: tls), bodyBytesMax: 64 << 20)
    let failure = "error: unable to read URL \"\(address)\""
    let response: HTTPResponse
    do {
      response = try await client.get(url, fields: ["accept": "*/*"], timeout: Self.timeout)
    } catch {
      throw ObjectCommandError("\(failure): \(error)")
    }
    guard response.status == .ok else {
      throw ObjectCommandError("\(failure), server reported \(response.status.rawValue)")
    }
    return response.body
  }
}
