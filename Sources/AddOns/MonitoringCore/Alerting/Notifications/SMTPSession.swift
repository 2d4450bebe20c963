public import Base

/// The client side of one SMTP transaction (RFC 5321), with STARTTLS and AUTH PLAIN or LOGIN.
public struct SMTPSession: Sendable {
  public enum Encryption: Sendable { case none, startTLS, implicit }

  public enum Action: Equatable, Sendable {
    case send(String)
    /// Perform the TLS handshake, and then send this text.
    case startTLS(thenSend: String)
    case finish(ReceiverIntegration.DeliveryResult)
  }

  public let encryption: Encryption
  /// The message, in which no line may start with a period.
  public var message = ""
  private let envelope: EmailMessage
  private let login: (identity: String, username: String, password: String)?
  private var state = State.greeting
  private var isEncrypted: Bool
  private var input: [UInt8] = []
  private var commands: [String] = []

  private enum State { case greeting, hello, startTLS, commands, message }
  private static let replyBytesMax = 16 << 10

  init(_ envelope: EmailMessage, encryption: Encryption, login: (String, String, String)?) {
    (self.envelope, self.encryption, self.login) = (envelope, encryption, login)
    isEncrypted = encryption == .implicit
  }

  /// Returns nil while the server's reply is incomplete.
  public mutating func receive(_ bytes: Bytes) -> Action? {
    input += bytes.array
    guard input.count <= Self.replyBytesMax else {
      return failureAction("sent a reply that is too long")
    }
    guard input.last == 0x0A else { return nil }
    let lines = input.split { $0 == 0x0A || $0 == 0x0D }
    guard let last = lines.last, last.dropFirst(3).first != UInt8(ascii: "-") else { return nil }
    input = []
    guard let code = Int(String(decoding: last.prefix(3), as: UTF8.self)) else {
      return failureAction("did not send an SMTP reply")
    }
    guard (200..<(state == .commands ? 400 : 300)).contains(code) else {
      let reason =
        "the mail server replied "
        + GoStringFormatting.quoted(String(decoding: last.prefix(200), as: UTF8.self))
      return .finish(
        state == .message && code >= 500 ? .rejected(reason: reason) : .failure(reason: reason))
    }
    switch state {
    case .greeting, .startTLS:
      let (hello, startsTLS) = ("EHLO \(envelope.hello)\r\n", state == .startTLS)
      (state, isEncrypted) = (.hello, isEncrypted || startsTLS)
      return startsTLS ? .startTLS(thenSend: hello) : .send(hello)
    case .hello:
      let words = lines.dropFirst().flatMap { $0.dropFirst(4).split(separator: 0x20) }
      return beginTransaction(
        extensions: Set(words.map { String(decoding: $0, as: UTF8.self).uppercased() }))
    case .commands: return sendNextCommand()
    case .message: return .finish(.delivered)
    }
  }

  private mutating func beginTransaction(extensions: Set<String>) -> Action {
    if encryption == .startTLS, !isEncrypted {
      state = .startTLS
      return extensions.contains("STARTTLS")
        ? .send("STARTTLS\r\n")
        : failureAction("does not offer STARTTLS; set requireTLS: false to send without encryption")
    }
    if let (identity, username, password) = login {
      if extensions.contains("PLAIN") {
        commands = ["AUTH PLAIN " + Base64.encode(Bytes("\(identity)\0\(username)\0\(password)"))]
      } else if extensions.contains("LOGIN") {
        commands = ["AUTH LOGIN"] + [username, password].map { Base64.encode(Bytes($0)) }
      } else {
        return failureAction("offers neither AUTH PLAIN nor AUTH LOGIN")
      }
    }
    commands +=
      ["MAIL FROM:<\(envelope.sender)>"] + envelope.recipients.map { "RCPT TO:<\($0)>" } + ["DATA"]
    return sendNextCommand()
  }

  private mutating func sendNextCommand() -> Action {
    state = commands.isEmpty ? .message : .commands
    return .send((commands.isEmpty ? message + "\r\n." : commands.removeFirst()) + "\r\n")
  }

  private func failureAction(_ text: String) -> Action {
    .finish(.failure(reason: "the mail server " + text))
  }
}
