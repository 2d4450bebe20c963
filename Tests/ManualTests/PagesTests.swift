import Testing

@testable import Manual

@Suite struct `The manual's files` {
  @Test func `every page is listed once in its chapter's table`() {
    let files = embeddedFiles.filter { $0.key.hasSuffix(".md") }
    #expect(files.count > 50 && manualPages.count == files.count)
    for (path, source) in files {
      let isListed = manualPages.contains { $0.source == source }
      #expect(isListed, "add \(path) to the table in its chapter's README.md")
    }
  }

  @Test func `each page starts with a title, ends with a newline and prints no file link`() {
    for page in manualPages {
      let text = page.text
      let isValid = text.hasPrefix("# \(page.title)\n") && text.hasSuffix("\n")
      let hasLink = text.contains(".md)") || text.contains(".png)")
      #expect(isValid && !hasLink, "\(page.topic)")
    }
  }

  @Test func `each alias belongs to a page`() throws {
    let used = manualPages.map { "\($0.topic): " + $0.aliases.joined(separator: " ") }
    let lines = try #require(embeddedFiles["aliases.txt"]).split(separator: "\n")
    #expect(lines.filter { !$0.hasPrefix("#") && !used.contains(String($0)) } == [])
  }
}
