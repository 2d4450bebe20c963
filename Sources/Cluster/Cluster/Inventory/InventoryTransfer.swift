import Base
import ClusterCore
import ImageStore
import ImageStoreCore
import JSON
import Linux
import Objects

/// Copies the files of one inventory item from a retiring host. The first response lists the files,
/// and each further one has a part of a file.
///
/// Its file operations block for long, so they do not run on the event loop.
struct InventoryTransfer: Sendable {
  let item: HostInventory.Item
  let directory: ClusterDirectory

  private static let partBytes = 4 << 20

  private var addOnData: String { "\(directory.addOns)/\(item.name)/data" }

  // MARK: - The source

  func respond(to request: JSONValue, from host: String) throws -> JSONValue {
    // Several hosts may copy images at the same time.
    let exports = "\(directory.run)/transfer/\(host)"
    let root = item.kind == .addOn ? addOnData : item.kind == .image ? exports : directory.backups
    guard let file = request["file"]?.string, let offset = request["offset"]?.int64, offset >= 0
    else {
      if item.kind == .image { try exportImage(to: "\(root)/transfer") }
      return .strings(try fileNames(in: root))
    }
    guard try fileNames(in: root).contains(file) else {
      throw CommandError("\(item.name) has no file \(file)")
    }
    let part = try Files.open("\(root)/\(file)", [.read, .noFollow]).read(
      Self.partBytes, at: UInt64(offset))
    if item.kind == .image, part.isEmpty { try Files.remove("\(root)/\(file)") }
    return .string(Base64.encode(part))
  }

  private func fileNames(in root: String) throws -> [String] {
    switch item.kind {
    case .addOn:
      Files.exists(root) ? try HostDataDirectory.addOn(item.name).fileNames(in: root) : []
    case .backup: try Files.list(root).filter { $0 == item.name }
    default: ["transfer"]
    }
  }

  private func exportImage(to path: String) throws {
    try Files.makeDirectories(Files.directory(of: path))
    let file = HostShell.HeldFile(try Files.open(path, [.write, .create, .truncate], mode: 0o600))
    try ImageDirectory(directory.images).exportArchive([ImageReference(item.name)]) {
      bytes throws(ImageError) in
      do { try file.file.write(bytes) } catch {
        throw .host(action: "write \(path)", reason: "\(error)")
      }
    }
  }

  // MARK: - The recipient

  /// Downloads the item with `call`, and installs it atomically.
  func fetch(_ call: (JSONValue) async throws -> JSONValue) async throws {
    let staging =
      item.kind == .addOn
      ? addOnData + ".restoring"
      : item.kind == .image ? directory.run + "/incoming" : directory.backups + "/.incoming"
    try Files.removeTree(staging)
    defer { try? Files.removeTree(staging) }
    try Files.makeDirectories(staging)
    guard let names = [String].decode(try await call(["item": item.json])) else {
      throw CommandError("invalid list of the files of \(item.name)")
    }
    for name in names {
      guard BackupFormat.isValid(path: HostDataDirectory.prefix + name) else {
        throw CommandError("invalid file name \(name)")
      }
      try Files.makeDirectories(Files.directory(of: "\(staging)/\(name)"))
      let file = try Files.open("\(staging)/\(name)", [.write, .create, .exclusive], mode: 0o600)
      while true {
        let response = try await call([
          "item": item.json, "file": .string(name), "offset": Int64(try file.status().size).json,
        ])
        guard let part = response.string.flatMap(Base64.decode) else {
          throw CommandError("invalid part of \(name)")
        }
        if part.isEmpty { break }
        try BackupDiskReserve.requireFreeSpace(writing: part.count, to: staging)
        try file.write(part)
      }
    }
    try await Task.detached { try install(from: staging) }.value
  }

  private func install(from staging: String) throws {
    guard item.kind != .image else {
      _ = try ImageDirectory(directory.images).importArchive(staging + "/transfer", as: nil) { _ in
      }
      return
    }
    try Files.syncFileSystem(of: staging)
    if item.kind == .backup {
      try Files.rename("\(staging)/\(item.name)", to: "\(directory.backups)/\(item.name)")
    } else {
      // The add-on may have run on this host before.
      if Files.exists(addOnData), try !Files.list(addOnData).isEmpty {
        try Files.rename(
          addOnData,
          to: "\(directory.addOns)/\(item.name).replaced-\(Machine.wallTime().basicFormat)")
      }
      try Files.rename(staging, to: addOnData)
    }
    try Files.syncDirectory(Files.directory(of: staging))
  }
}
