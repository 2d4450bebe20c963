import Base
import Cryptography
import EventLoop
import HTTP
import Transport

/// Fetches manifests by URL; servers are verified by the system's own list of authorities.
struct ManifestDownload {
  let loop: EventLoop

  private static let timeout = Duration.seconds(60)
  private static let redirectsMax = 10
  /// As kubectl: a server may be busy for a moment.
  private static let attemptsMax = 3

  func text(of address: String) async throws -> Bytes {
    let tls = try TLSContext(.client(trustedFile: nil, protocols: ["http/1.1"]))
    let client = HTTPClient(
      loop: loop, settings: ChannelSettings(tls: tls), bodyBytesMax: 64 << 20)
    var url = try parsed(address)
    var attempts = 1
    for _ in 0...Self.redirectsMax {
      let response = try await answer(of: client, url, address)
      switch response.status.rawValue {
      case 200: return response.body
      case 301, 302, 303, 307, 308:
        url = try target(of: response, from: url, address)
      case 500... where attempts < Self.attemptsMax:
        attempts += 1
        try await Task.sleep(for: .seconds(1))
      default:
        throw ObjectFailure(
          "error: unable to read URL \"\(address)\", server reported "
            + "\(response.status.rawValue)")
      }
    }
    throw ObjectFailure("error: unable to read URL \"\(address)\": too many redirects")
  }

  private func answer(
    of client: HTTPClient, _ url: URL, _ address: String
  ) async throws -> HTTPResponse {
    do throws(HTTPClientError) {
      return try await client.send(
        "GET", url, fields: ["user-agent": "keelson", "accept": "*/*"], timeout: Self.timeout)
    } catch {
      throw ObjectFailure("error: unable to read URL \"\(address)\": \(error)")
    }
  }

  private func parsed(_ text: String) throws -> URL {
    do throws(URLError) {
      return try URL(text)
    } catch {
      throw ObjectFailure("error: \"\(text)\" is not a valid URL: \(error)")
    }
  }

  /// Where the answer sends us. From a verified server never to one that nobody verifies.
  private func target(
    of response: HTTPResponse, from url: URL, _ address: String
  ) throws -> URL {
    guard let location = response.fields["location"]?.utf8, !location.isEmpty else {
      throw ObjectFailure(
        "error: unable to read URL \"\(address)\": the redirect has no Location header")
    }
    let next: URL
    do throws(URLError) {
      next = try url.following(location)
    } catch {
      throw ObjectFailure("error: the redirect target \"\(location)\" is not a valid URL: \(error)")
    }
    guard next.scheme == "https" || url.scheme == "http" else {
      throw ObjectFailure(
        "error: unable to read URL \"\(address)\": it redirects to \(next.scheme)://\(next.authority), "
          + "which is not encrypted")
    }
    return next
  }
}
