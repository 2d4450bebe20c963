/// One topic of the manual, as `keelson help TOPIC` prints it. The target `Manual` has the pages.
public struct ManualPage: Sendable {
  public let topic: String
  /// The page's first heading.
  public let title: String
  /// Markdown, with a line feed at its end.
  let text: String

  public init(topic: String, title: String, text: String) {
    self.topic = topic
    self.title = title
    self.text = text
  }
}
