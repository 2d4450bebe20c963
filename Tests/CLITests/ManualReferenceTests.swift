import Base
import CommandKit
import Linux
import Manual
import Testing

@testable import CLI

@Suite struct `References in the manual and in messages` {
  static let root = Files.directory(of: Files.directory(of: Files.directory(of: #filePath)))

  func files(in directory: String) throws -> [String] {
    try Files.list(directory).map { "\(directory)/\($0)" }.flatMap {
      try Files.status($0).kind == .directory ? files(in: $0) : [$0]
    }
  }

  /// Returns the arguments of each line that starts with `keelson`, up to a comment or an operator.
  func examples(in text: String) -> [[String]] {
    text.replacing(bytes: "\\\n", with: "").split(byte: "\n").filter { $0.hasPrefix("keelson ") }
      .map { words(String($0)).dropFirst().prefix { !["#", "|", "&&", ">"].contains($0) } }
      .filter { $0.first != "help" }.map(Array.init)
  }

  /// Parses an example with the flags of its command, and returns the first mistake.
  func mistake(in example: [String]) -> String? {
    let path = Keelson.commands.resolve(example[...])
    var arguments = Array(example.dropFirst(path.count))
    guard let command = path.last else { return "unknown command" }
    var candidates = [command]
    if case .verbs(let table) = command.syntax {
      // The subcommand follows the flags, or it is the default one.
      let named = arguments.firstIndex { table.find($0) != nil }.map { arguments.remove(at: $0) }
      guard named != nil || arguments.first?.hasPrefix("-") != false else {
        return "unknown command"
      }
      candidates = named.flatMap(table.find).map { [$0] } ?? table.rows
    }
    var mistake: String?
    for flags in candidates.compactMap(\.flags) {
      do {
        _ = try flags.parse(arguments.filter { $0 != "--help" })
        return nil
      } catch {
        mistake = mistake ?? "\(error)"
      }
    }
    return mistake
  }

  @Test(arguments: ["upp", "up --node 2", "up --nodes two", "store lease give", "hosts --unknown"])
  func `the manual check detects an invalid example command`(line: String) {
    #expect(mistake(in: words(line)) != nil)
  }

  @Test func `every example in the manual and the README has a valid command and valid flags`()
    throws
  {
    let texts = try manualPages.map(\.text) + [Files.read(Self.root + "/README.md").text]
    let all = texts.flatMap(examples)
    #expect(all.count > 200)
    for example in all { #expect(mistake(in: example) == nil, "\(example)") }
  }

  @Test func `every example in a command's help is a valid use of that command`() {
    for (name, examples) in CommandExamples.byCommand {
      for example in examples.map({ words($0.key) }) {
        #expect(example.starts(with: words(name)) && mistake(in: example) == nil, "\(example)")
      }
    }
  }

  @Test func `every page of the last release still exists`() throws {
    let released = try Files.read(Self.root + "/Fixtures/released/manual-pages.txt").text
    let topics = Set(released.split(whereSeparator: \.isNewline).map(String.init))
    #expect(topics.count > 50)
    #expect(topics.subtracting(manualPages.flatMap { [$0.topic] + $0.aliases }) == [])
  }

  @Test func `every help topic that a page or a message mentions exists`() throws {
    let marker = Bytes("keelson help ")
    var mentioned: Set<String> = []
    for path in try files(in: Self.root + "/Sources") + [Self.root + "/README.md"] {
      let contents = try Files.read(path)
      guard contents.contains(marker) else { continue }
      for rest in contents.text.replacing(bytes: marker.text, with: "\0").split(
        byte: "\0", omittingEmptySubsequences: false
      ).dropFirst()
      where rest.first?.isLowercase == true {
        mentioned.insert(String(rest.prefix { $0.isLowercase || $0 == "-" }))
      }
    }
    #expect(mentioned.count > 50)
    let unknown = mentioned.subtracting(manualPages.flatMap { [$0.topic] + $0.aliases })
    #expect(unknown.filter { Keelson.commands.find($0) == nil } == [])
  }
}
