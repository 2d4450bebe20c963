import JSON
import PromQL

/// A field of a Slack message or an email, written as an Alertmanager template.
struct MessageFieldTemplate: Sendable {
  private var template: Template?
  private let fallback: String

  static let title = """
    [{{ .Status | toUpper }}{{ if eq .Status "firing" }}:{{ len .Alerts.Firing }}{{ end }}] \
    {{ or .CommonLabels.alertname (.GroupLabels.Values | join " ") }}
    """
  static let details = """
    {{ range .Alerts }}{{ .Labels.alertname }} is {{ .Status }}; started at {{ .StartsAt }}
    {{ range .Annotations.SortedPairs }}{{ .Name }}: {{ .Value }}
    {{ end }}{{ range .Labels.SortedPairs }}{{ .Name }}={{ .Value }} {{ end }}
    {{ .GeneratorURL }}

    {{ end }}
    """

  init(default fallback: String) { self.fallback = fallback }

  init(_ field: JSONField, default fallback: String = "", errors: inout [JSONFieldError]) {
    self.fallback = fallback
    do {
      if field.isPresent { template = try field.parsed { try Template($0) } }
    } catch {
      errors.append(error.appendingExplanation("The default text is used"))
    }
  }

  /// Expands the template with the data of a webhook message. If the template fails, the default
  /// text is used with at most 20 alerts, so that the notification is still sent.
  func expand(_ message: JSONValue, escape: (String) -> String = { $0 }) -> String {
    do {
      return try (template ?? Template(fallback)).expand(notification: message, escape: escape)
    } catch {
      var short = message.object ?? JSONObject()
      short["alerts"] = .array(Array(message["alerts"]?.array?.prefix(20) ?? []))
      let text = try? Template(fallback).expand(notification: .object(short), escape: escape)
      return (text ?? "") + escape(" (template error: \(error))")
    }
  }

  /// Returns a function that replaces these ASCII characters with their HTML entities.
  static func htmlEscaper(_ characters: String) -> (String) -> String {
    let names: [Unicode.Scalar: String] = ["&": "amp", "<": "lt", ">": "gt"]
    return { text in
      text.unicodeScalars.map {
        characters.unicodeScalars.contains($0) ? "&\(names[$0] ?? "#\($0.value)");" : String($0)
      }.joined()
    }
  }
}
