import Base
import JSON
import Testing

@testable import MonitoringCore

@Suite struct `An SMTP session` {
  @Test func `the session sends to a recipient whose quoted name contains a comma`() throws {
    var errors: [JSONFieldError] = []
    let email = try EmailMessage(
      JSONField(["to": #""Lovelace, Ada" <ada@b>, e@f"#, "from": "c@d", "smarthost": "mail:25"]),
      errors: &errors)
    #expect(email.recipients == ["ada@b", "e@f"])
  }

  @Test func `the session sends no message data before TLS, whatever the server replies`() throws {
    var errors: [JSONFieldError] = []
    let email = try EmailMessage(
      JSONField(["to": "a@b", "from": "c@d", "smarthost": "mail:25"]), errors: &errors)
    let pieces = [
      "220 ", "250-x\r\n", "250 STARTTLS\r\n", "250 AUTH PLAIN\r\n", "354\n", "\r\n", "é",
    ]
    var (random, handshakes) = (PRNG(seed: 1), 0)
    for _ in 0..<2000 {
      var session = SMTPSession(email, encryption: .startTLS, login: ("", "user", "password"))
      replies: while true {
        switch session.receive(Bytes(pieces[random.randomBelow(pieces.count)])) {
        case nil: continue
        case .send(let text): #expect(["EHLO localhost\r\n", "STARTTLS\r\n"].contains(text))
        case .startTLS:
          handshakes += 1
          break replies
        case .finish(let response):
          #expect(response != .delivered)
          break replies
        }
      }
    }
    #expect(handshakes > 0)
  }
}
