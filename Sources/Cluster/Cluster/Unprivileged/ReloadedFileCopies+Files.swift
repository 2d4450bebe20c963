import Base
import ClusterCore
import Linux

extension ReloadedFileCopies {
  func create() throws(Errno) {
    try Files.makeDirectories(directory)
    try Files.setOwner(directory, user: 0, group: ComponentUser.apiServer.id)
    try Files.setMode(directory, 0o750)
    for file in files { try update(file) }
  }

  /// Updates the copies that exist, and returns a problem for each that may be outdated.
  func updateExisting() -> [OperationalProblem] {
    files.filter { Files.exists(copyPath(of: $0)) }.compactMap { file in
      do {
        try update(file)
        return nil
      } catch {
        return OperationalProblem(
          .other, "cannot reload \(file.path); its previous contents still apply: \(error)",
          fix: "check that the file exists, and that \(directory) is writable")
      }
    }
  }

  private func update(_ file: FlagReferencedFile) throws(Errno) {
    let (contents, copy) = (try Files.read(file.path), copyPath(of: file))
    guard contents != (try? Files.read(copy)) else { return }
    // The supervisor and several starting API servers may write the same copy concurrently.
    let temporary = "\(copy).\(Machine.processID)"
    try Files.replace(temporary, with: contents, mode: 0o644)
    try Files.rename(temporary, to: copy)
  }
}
