import Base

/// The directories in `Pages`, which `EmbedPlugin` embeds.
private let chapters: [(directory: String, title: String)] = [
  ("getting-started", "Getting started"), ("store", "Store"), ("workloads", "Workloads"),
  ("networking", "Networking"), ("security", "Security"), ("operations", "Operations"),
  ("addons", "Add-ons"), ("internals", "Internals"),
]

/// The other names of each topic.
private let aliases: [String: [String]] = embeddedFiles["aliases.txt", default: ""]
  .split(byte: "\n").reduce(into: [:]) { aliases, line in
    guard !line.hasPrefix("#"), let (topic, names) = line.split(atFirst: ":") else { return }
    aliases[String(topic)] = names.split(byte: " ").map(String.init)
  }

/// All pages in order. A chapter starts with its `README.md`, whose table lists the other pages.
public let manualPages: [ManualPage] = chapters.flatMap { directory, title -> [ManualPage] in
  let topics = embeddedFiles["\(directory)/README.md", default: ""].split(byte: "\n")
    .compactMap(ManualPage.topic(linkedBy:))
  return zip([directory] + topics, ["README"] + topics).map { topic, file in
    ManualPage(
      topic: topic, aliases: aliases[topic] ?? [], chapter: title,
      source: embeddedFiles["\(directory)/\(file).md", default: ""])
  }
}
