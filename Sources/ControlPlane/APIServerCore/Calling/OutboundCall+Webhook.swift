import Base
import HTTP
import JSON
import Objects
import ReconcilerKit

/// The error for a failed webhook call.
struct WebhookCallError: Error, Equatable {
  /// The message, in the format of Go's client: `Post "https://...": service "a" not found`.
  let text: String
}

extension OutboundCall {
  /// Creates the POST request to the webhook in `clientConfig`. The caller adds the body.
  init(
    clientConfig: JSONObject, timeoutSeconds: Int64, in view: ClusterView, random: inout PRNG
  ) throws(WebhookCallError) {
    let seconds = min(max(timeoutSeconds, 1), 30)
    let query = "?timeout=\(seconds)s"
    if let service = clientConfig["service"]?.object {
      let reference = ServiceReference(.init(service))
      let path = (service["path"]?.string ?? "").split(
        byte: "/", omittingEmptySubsequences: false
      ).map { PercentEncoding.encoded(String($0)) }.joined(separator: "/")
      self.init(
        host: reference.host, port: reference.port,
        target: (path.hasPrefix(bytes: "/") ? path : "/" + path) + query)
      let named = url
      do {
        (address, port) = try reference.endpoint(in: view, random: &random)
      } catch {
        throw WebhookCallError(text: "Post \"\(named)\": \(error.text)")
      }
      servicePort = reference.port
    } else {
      let text = clientConfig["url"]?.string ?? ""
      guard let url = try? URL(text), url.scheme == "https" else {
        throw WebhookCallError(
          text: "\(GoStringFormatting.quoted(text)) is not a URL of the form https://host[/path]")
      }
      self.init(
        host: url.host, port: Int(url.port ?? 443),
        target: (url.path.isEmpty ? "/" : url.path) + query)
    }
    guard let bundle = Base64.decode(clientConfig["caBundle"]?.string ?? "") else {
      throw WebhookCallError(text: "unable to load root certificates: caBundle is not base64")
    }
    caBundle = bundle
    timeout = .seconds(seconds)
    fields = [
      "content-type": "application/json", "accept": "application/json, */*",
      "user-agent": "kube-apiserver-admission",
    ]
  }

  /// The URL for error messages. For a Service it has the Service's port, not the endpoint's.
  var url: String {
    "https://\(host.contains(":") ? "[\(host)]" : host):\(servicePort ?? port)\(target)"
  }

  /// Returns the body of a successful response. Otherwise throws an error with client-go's message.
  func body(of outcome: Outcome) throws(WebhookCallError) -> Bytes {
    switch outcome {
    case .failed(let reason): throw WebhookCallError(text: "Post \"\(url)\": \(reason)")
    case .responded(let response):
      let code = Int(response.status.rawValue)
      guard (200...206).contains(code) else {
        throw WebhookCallError(text: Self.errorMessage(ofFailure: response))
      }
      guard !response.body.isEmpty else {
        throw WebhookCallError(
          text: "0-length response with status code: \(code) and content type: "
            + (response.fields["content-type"]?.text ?? ""))
      }
      return response.body
    }
  }

  /// client-go quotes at most this much of an error page.
  private static let quotedBytesMax = 2048

  private static func errorMessage(ofFailure response: APIResponse) -> String {
    let isText = response.fields["content-type"]?.text.hasPrefix("text/") ?? true
    let page = isText ? response.body.prefix(quotedBytesMax).text : "unknown"
    let message = page.split(whereSeparator: \.isWhitespace).joined(separator: " ")
    return switch response.status.rawValue {
    case 400: "the server rejected our request for an unknown reason"
    case 401: "the server has asked for the client to provide credentials"
    case 403: message
    case 404: "the server could not find the requested resource"
    case 405: "the server does not allow this method on the requested resource"
    case 503: "the server is currently unable to handle the request"
    case 500...:
      "an error on the server (\(GoStringFormatting.quoted(message))) has prevented the request from succeeding"
    case let code:
      "the server responded with the status code \(code) but did not return more information"
    }
  }

}
