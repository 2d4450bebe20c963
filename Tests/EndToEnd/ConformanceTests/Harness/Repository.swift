import Linux

/// Paths in the checkout that these tests were compiled from.
enum Repository {
  static let root: String = (0..<5).reduce(#filePath) { path, _ in Files.directory(of: path) }
  static let fixtures = "\(root)/Fixtures"
}
