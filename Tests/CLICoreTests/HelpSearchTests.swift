import Testing

@testable import CLICore

@Suite struct `Searching the manual` {
  private func report(_ query: String) -> String? {
    let pages: [HelpSearch.Document] = [
      .init(
        name: "store", aliases: [], title: "The store",
        text: "# The store\n\nThree members give high\navailability.\n\nRestore a backup.\n"),
      .init(name: "hosts", aliases: ["ha"], title: "High availability", text: "# Hosts\n"),
    ]
    return HelpSearch([query]).formatResults("Pages", pages) { $0 }
  }

  @Test func `a search ranks titles first and matches across line breaks, ignoring case`() {
    #expect(
      report("HIGH avail") == """
        Pages:
          hosts  High availability
          store  The store
              Three members give high availability.

        """)
  }

  @Test func `a search ignores filler words and corrects a typo`() {
    #expect(report("how do I restore my backup") != nil)
    let page = HelpSearch.Document(name: "", aliases: [], title: "", text: "Copy the kubeconfig.")
    #expect(HelpSearch(["copy", "kubeconfg"]).correctedQuery(in: [page]) == "copy kubeconfig")
    #expect(HelpSearch(["kubeconfig"]).correctedQuery(in: [page]) == nil)
  }

  @Test(arguments: ["members backup", "ackup", "é\u{301}", "(.*"])
  func `a search does not match across paragraphs or inside a word`(query: String) {
    #expect(report(query) == nil)
  }
}
