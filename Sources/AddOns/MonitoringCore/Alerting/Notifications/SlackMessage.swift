import JSON

/// The templates of a `slackConfigs` entry, which produce the request that Alertmanager sends.
struct SlackMessage: Sendable {
  private var texts: [String: MessageFieldTemplate] = [:]
  private var fields: [(title: MessageFieldTemplate, value: MessageFieldTemplate, isShort: Bool)] =
    []
  private let linksNames: Bool

  /// The field names in Slack's API, by their names in the configuration.
  private static let envelope = [
    "channel": "channel", "username": "username", "iconEmoji": "icon_emoji", "iconURL": "icon_url",
  ]
  private static let attachment = [
    "title": "title", "titleLink": "title_link", "pretext": "pretext", "text": "text",
    "fallback": "fallback",
    "footer": "footer", "color": "color", "imageURL": "image_url", "thumbURL": "thumb_url",
  ]
  private static let markup: Set = ["title", "pretext", "text", "fallback", "footer"]
  private static let defaults = [
    "title": MessageFieldTemplate.title, "fallback": MessageFieldTemplate.title,
    "text": MessageFieldTemplate.details,
    "color": #"{{ if eq .Status "firing" }}danger{{ else }}good{{ end }}"#,
  ]

  init(_ field: JSONField, errors: inout [JSONFieldError]) throws(JSONFieldError) {
    guard field["apiURL"]["name"].isPresent else {
      throw field["apiURL"].error(
        "expected {name: SECRET, key: KEY} of a Secret with the Slack URL")
    }
    let names = Self.envelope.keys.sorted() + Self.attachment.keys.sorted()
    errors += field.ignoredMemberErrors(
      beside: ["apiURL", "sendResolved", "httpConfig", "fields", "shortFields", "linkNames"] + names
    )
    for name in names {
      texts[name] = MessageFieldTemplate(
        field[name], default: Self.defaults[name] ?? "", errors: &errors)
    }
    for entry in field["fields"].elements {
      let isShort = entry["short"].value.bool ?? field["shortFields"].value.bool ?? false
      let title = MessageFieldTemplate(entry["title"], errors: &errors)
      fields.append((title, MessageFieldTemplate(entry["value"], errors: &errors), isShort))
    }
    linksNames = field["linkNames"].value == true
  }

  func body(for message: JSONValue) -> String {
    // Escape Slack's control characters. Otherwise a label value such as `<!channel>` would notify
    // everyone.
    let escape = MessageFieldTemplate.htmlEscaper("&<>")
    func expandFields(_ names: [String: String]) -> JSONObject {
      var result = JSONObject()
      for (name, wireName) in names.sorted(by: <) {
        let text = texts[name]?.expand(message) { Self.markup.contains(name) ? escape($0) : $0 }
        if let text, !text.isEmpty { result[wireName] = .string(text) }
      }
      return result
    }
    var (request, attachment) = (expandFields(Self.envelope), expandFields(Self.attachment))
    attachment["mrkdwn_in"] = ["fallback", "pretext", "text"]
    let entries: [JSONValue] = fields.map {
      [
        "title": .string($0.title.expand(message, escape: escape)),
        "value": .string($0.value.expand(message, escape: escape)), "short": .bool($0.isShort),
      ]
    }
    if !entries.isEmpty { attachment["fields"] = .array(entries) }
    if linksNames { request["link_names"] = true }
    request["attachments"] = [.object(attachment)]
    return JSONValue.object(request).text()
  }
}
