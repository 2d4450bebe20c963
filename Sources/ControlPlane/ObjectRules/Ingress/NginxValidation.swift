import Base

/// The annotation values that Keelson accepts and that ingress-nginx's validation rejects.
public enum NginxValidation {
  private typealias Rule = (names: [String], result: Outcome, isValid: @Sendable (String) -> Bool)

  /// What ingress-nginx does with an invalid value.
  private enum Outcome: String {
    case ignoresValue = "ignores the annotation"
    case dropsIngress = "ignores the whole Ingress"
    case deniesRequests = "denies all requests"
  }

  private static let plain = "-._~/:"
  private static let url = plain + ",?&="
  private static let algorithms: Set = [
    "chash", "chashsubset", "ewma", "round_robin", "sticky_balanced", "sticky_persistent",
  ]
  /// The annotations with a rule that Keelson does not read.
  private static let unread: Set = [
    "client-body-buffer-size", "connection-proxy-header", "custom-http-errors",
    "disable-proxy-intercept-errors", "http2-push-preload", "load-balance",
  ]

  private static let rules: [Rule] = [
    (["auth-url"], .dropsIngress, { consists($0, of: url + " $") }),
    (["auth-realm"], .dropsIngress, { consists($0, of: plain + " ") }),
    (["auth-tls-error-page"], .dropsIngress, { consists($0, of: "-._/:") }),
    (["auth-tls-match-cn"], .dropsIngress, { $0.hasPrefix(bytes: "CN=") }),
    (["auth-type", "auth-secret-type"], .dropsIngress, isLowercaseWord),
    (["default-backend"], .dropsIngress, { consists($0, of: "-") }),
    (["limit-allowlist", "limit-whitelist"], .dropsIngress, hasNoEmptyItem),
    (
      [
        "limit-connections", "limit-rpm", "limit-rps", "permanent-redirect-code",
        "temporal-redirect-code",
      ],
      .dropsIngress, { Int($0) != nil }
    ),
    (["permanent-redirect", "temporal-redirect"], .dropsIngress, { consists($0, of: url) }),
    (["x-forwarded-prefix"], .dropsIngress, { consists($0, of: plain + " $") }),
    (["upstream-hash-by"], .dropsIngress, { consists($0, of: "-_${} ") }),
    (
      [
        "auth-tls-pass-certificate-to-upstream", "disable-proxy-intercept-errors",
        "from-to-www-redirect", "http2-push-preload",
      ], .dropsIngress, isBool
    ),
    (["load-balance"], .dropsIngress, { algorithms.contains(String($0.trimmed)) }),
    (
      ["connection-proxy-header"], .dropsIngress,
      { ["close", "keep-alive"].contains(String($0.trimmed)) }
    ),
    (["client-body-buffer-size"], .dropsIngress, isSize),
    (["custom-http-errors"], .dropsIngress, isListOfErrors),
    (
      ["auth-proxy-set-headers", "auth-tls-secret", "custom-headers", "proxy-ssl-secret"],
      .deniesRequests, { $0.contains(byte: "/") && consists($0, of: plain) }
    ),
    (["auth-method"], .deniesRequests, { $0 == $0.uppercased() && consists($0, of: " ") }),
    (["auth-response-headers"], .deniesRequests, { consists($0, of: "-_, ") }),
    (["auth-secret"], .deniesRequests, { consists($0, of: plain + " ") }),
    (
      ["allowlist-source-range", "denylist-source-range", "whitelist-source-range"],
      .deniesRequests, hasNoEmptyItem
    ),
    (["auth-signin"], .ignoresValue, { consists($0, of: url + " $") }),
    (["rewrite-target", "app-root"], .ignoresValue, { consists($0, of: plain + "$") }),
    (["temporal-redirect"], .ignoresValue, { $0.hasPrefix(bytes: "http") }),
    (["temporal-redirect-code"], .ignoresValue, { $0 != "308" }),
    (
      [
        "auth-request-redirect", "proxy-cookie-path", "proxy-redirect-from", "proxy-redirect-to",
        "session-cookie-path",
      ], .ignoresValue, { consists($0, of: url + " ") }
    ),
    (
      [
        "canary-by-cookie", "canary-by-header", "canary-by-header-value", "proxy-cookie-domain",
        "session-cookie-domain", "session-cookie-name",
      ], .ignoresValue, { consists($0, of: plain + " ") }
    ),
    (
      [
        "auth-tls-verify-depth", "canary-weight", "canary-weight-total", "limit-burst-multiplier",
        "proxy-connect-timeout", "proxy-next-upstream-timeout", "proxy-next-upstream-tries",
        "proxy-read-timeout", "proxy-send-timeout",
        "session-cookie-expires", "session-cookie-max-age",
      ], .ignoresValue, { Int($0) != nil }
    ),
    (["proxy-body-size", "proxy-buffer-size"], .ignoresValue, { consists($0, of: " ") }),
    (
      ["canary-by-header-pattern"], .ignoresValue, { consists($0, of: plain + #"^$[](){}*+?|&=\"#) }
    ),
    (
      ["proxy-next-upstream"], .ignoresValue,
      { consists($0, of: "_ ") && !(" " + $0).contains(bytes: "  ") }
    ),
    (["affinity", "satisfy"], .ignoresValue, { $0 == $0.lowercased() }),
    (["auth-tls-verify-client"], .ignoresValue, isLowercaseWord),
    (["session-cookie-samesite"], .ignoresValue, { ["None", "Lax", "Strict"].contains($0) }),
    (["proxy-ssl-verify"], .ignoresValue, { ["on", "off", "false"].contains($0) }),
    (
      [
        "auth-always-set-cookie", "canary", "enable-access-log",
        "force-ssl-redirect", "preserve-trailing-slash", "session-cookie-secure",
        "ssl-passthrough", "ssl-redirect", "use-regex",
      ], .ignoresValue, isBool
    ),
  ]

  /// Parses a Boolean value as Go's `strconv.ParseBool` does.
  static func bool(_ text: String) -> Bool? {
    if ["1", "t", "T", "true", "True", "TRUE"].contains(text) { return true }
    return ["0", "f", "F", "false", "False", "FALSE"].contains(text) ? false : nil
  }

  private static func isBool(_ text: String) -> Bool { bool(text) != nil }

  private static func isLowercaseWord(_ text: String) -> Bool {
    text == text.lowercased() && consists(text, of: "-_ ")
  }

  private static func hasNoEmptyItem(_ text: String) -> Bool {
    text.split(byte: ",", omittingEmptySubsequences: false).allSatisfy { !$0.trimmed.isEmpty }
  }

  private static func isSize(_ text: String) -> Bool {
    let size = text.trimmed.lowercased()
    let number = ["b", "k", "m", "g"].compactMap { size.removingSuffix($0) }.first ?? size
    return UInt64(number) != nil
  }

  private static func isListOfErrors(_ text: String) -> Bool {
    text.split(byte: ",").allSatisfy { (400...599).contains(Int($0.trimmed) ?? 0) }
  }

  /// Returns whether a text has only ASCII letters, digits and this punctuation.
  static func consists(_ text: String, of punctuation: String) -> Bool {
    text.utf8.allSatisfy {
      (0x30...0x39).contains($0) || (0x61...0x7A).contains($0 | 0x20)
        || punctuation.utf8.contains($0)
    }
  }

  /// Returns a clause for each such annotation.
  public static func differences(in annotations: NginxAnnotations) -> [String] {
    let errors = annotations.errors + annotations.securityErrors
    return rules.flatMap { rule in
      rule.names.compactMap { name -> String? in
        let key = AnnotationReader.prefix + name
        // ingress-nginx validates a value before it removes the surrounding white space.
        guard let value = annotations.reader.annotations[key], !rule.isValid(value),
          !value.isEmpty || name.hasSuffix(bytes: "-source-range"),
          annotations.handled.contains(key) || unread.contains(name),
          !errors.contains(where: { $0.hasPrefix(bytes: key + " ") })
        else { return nil }
        return "\(key) is accepted, although its value fails the validation of ingress-nginx, "
          + "which then \(rule.result.rawValue)"
      }
    }
  }
}
