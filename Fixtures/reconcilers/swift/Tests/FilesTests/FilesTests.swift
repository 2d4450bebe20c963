import Foundation
import Testing

@testable import files

@Test func `a key becomes a file until it is deleted`() throws {
  let files = Files(directory: .temporaryDirectory)
  let key = UUID().uuidString
  let file = files.directory.appending(path: key)
  #expect(try files.reconcile(key: key, desired: [1, 2, 3]) == Array("3 bytes".utf8))
  #expect(try Data(contentsOf: file) == Data([1, 2, 3]))
  try files.delete(key: key)
  try files.delete(key: key)
  #expect(!FileManager.default.fileExists(atPath: file.path))
}

@Test func `a key cannot leave the directory`() {
  #expect(throws: Files.NotAFileName.self) {
    try Files(directory: .temporaryDirectory).reconcile(key: "../x", desired: [])
  }
}
