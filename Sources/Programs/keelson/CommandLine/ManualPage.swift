/// One topic of the manual, as `keelson help TOPIC` prints it. `Manual/` has the pages.
struct ManualPage: Sendable {
  let topic: String
  /// The page's first heading.
  let title: String
  /// Markdown, with a line feed at its end.
  let text: String
}
