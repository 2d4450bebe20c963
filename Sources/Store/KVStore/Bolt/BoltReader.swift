public import Base

/// An error in reading a bbolt file.
public enum BoltError: Error, Hashable, Sendable {
  /// Neither meta page is valid.
  case notBolt
  /// The file ends before this page does, or cannot be read there.
  case truncated(page: UInt64)
  case damaged(page: UInt64)
}

/// Reads the buckets of a bbolt file. The file is untrusted, and no content can cause a trap.
public struct BoltReader {
  /// Returns the file's bytes at an offset. Returns fewer than requested at the end of the file.
  public typealias Source = (_ offset: UInt64, _ count: Int) -> Bytes

  private let pages: BoltPageReader
  /// The buckets in the order of their names, each with its value in the root bucket.
  private var buckets: [BoltEntry] = []

  private static let pageSizes = (9...16).map { 1 << $0 }

  /// `size` is the length of the file in bytes.
  public init(size: UInt64, source: @escaping Source) throws(BoltError) {
    let offsets = [0] + Self.pageSizes
    let metas = offsets.compactMap { MetaPage(source(UInt64($0), MetaPage.bytes), at: $0) }
    guard let meta = metas.max(by: { $0.transaction < $1.transaction }) else { throw .notBolt }
    pages = BoltPageReader(
      source: source, bytes: meta.pageBytes, count: size / UInt64(meta.pageBytes))
    var root = BoltCursor(pages, root: try pages.readNode(meta.root))
    while let bucket = try root.next() { buckets.append(bucket) }
  }

  public var bucketNames: [Bytes] { buckets.map(\.key) }

  /// Returns a cursor over a bucket's entries in key order. It is empty if the bucket does not
  /// exist.
  public func entries(of name: Bytes) throws(BoltError) -> BoltCursor {
    guard let value = buckets.first(where: { $0.key == name })?.value else {
      return BoltCursor(pages, root: nil)
    }
    guard value.count >= BoltPage.bucketBytes else { throw .damaged(page: 0) }
    let root = value.littleEndianInteger(at: 0, width: 8)
    if root != 0 { return BoltCursor(pages, root: try pages.readNode(root)) }
    return BoltCursor(pages, root: try BoltNode(value.dropFirst(BoltPage.bucketBytes), page: 0))
  }

  private struct MetaPage {
    let pageBytes: Int
    let root: UInt64
    let transaction: UInt64

    static let bytes = BoltPage.headerBytes + BoltPage.metaBytes + 8

    /// The offset of the second meta page must equal its page size.
    init?(_ page: Bytes, at offset: Int) {
      guard page.count == Self.bytes else { return nil }
      let meta = page.dropFirst(BoltPage.headerBytes)
      pageBytes = Int(meta.littleEndianInteger(at: 8, width: 4))
      root = meta.littleEndianInteger(at: 16, width: 8)
      transaction = meta.littleEndianInteger(at: 48, width: 8)
      let checksum = BoltPage.checksum(meta.prefix(BoltPage.metaBytes))
      guard meta.littleEndianInteger(at: 0, width: 4) == BoltPage.magic,
        meta.littleEndianInteger(at: 4, width: 4) == BoltPage.version,
        meta.littleEndianInteger(at: BoltPage.metaBytes, width: 8) == checksum,
        BoltReader.pageSizes.contains(pageBytes), offset == 0 || offset == pageBytes
      else { return nil }
    }
  }
}

/// Iterates over the entries of one bucket.
public struct BoltCursor {
  private let pages: BoltPageReader
  /// The path from the root to the current leaf, with the next element of each node.
  private var path: [(node: BoltNode, next: Int)]
  /// The number of pages that may still be visited, for detecting cycles. A valid tree cannot have
  /// more pages than the file.
  private var pagesLeft: UInt64

  private static let depthMax = 64

  fileprivate init(_ pages: BoltPageReader, root: BoltNode?) {
    self.pages = pages
    path = root.map { [($0, 0)] } ?? []
    pagesLeft = pages.count
  }

  public mutating func next() throws(BoltError) -> BoltEntry? {
    while let (node, element) = path.last {
      guard element < node.count else {
        path.removeLast()
        continue
      }
      path[path.count - 1].next += 1
      if node.isLeaf { return try node.entry(element) }
      guard pagesLeft > 0, path.count < Self.depthMax else { throw .damaged(page: node.page) }
      pagesLeft -= 1
      path.append((try pages.readNode(node.childPageID(element)), 0))
    }
    return nil
  }
}

private struct BoltPageReader {
  let source: BoltReader.Source
  let bytes: Int
  let count: UInt64

  func readNode(_ page: UInt64) throws(BoltError) -> BoltNode {
    guard page < count else { throw .truncated(page: page) }
    var content = source(page * UInt64(bytes), bytes)
    guard content.count == bytes else { throw .truncated(page: page) }
    guard content.littleEndianInteger(at: 0, width: 8) == page else { throw .damaged(page: page) }
    let span = content.littleEndianInteger(at: 12, width: 4) + 1
    guard span <= count - page else { throw .truncated(page: page) }
    if span > 1 { content = source(page * UInt64(bytes), Int(span) * bytes) }
    return try BoltNode(content, page: page)
  }
}

/// A leaf or branch page of a bbolt file. Its elements are checked to lie within the page's bytes.
private struct BoltNode {
  let page: UInt64
  let isLeaf: Bool
  let count: Int
  private let bytes: Bytes

  init(_ bytes: Bytes, page: UInt64) throws(BoltError) {
    guard bytes.count >= BoltPage.headerBytes else { throw .damaged(page: page) }
    self.page = page
    self.bytes = bytes
    let kind = BoltPage.Kind(rawValue: UInt16(bytes.littleEndianInteger(at: 8, width: 2)))
    isLeaf = kind == .leaf
    count = Int(bytes.littleEndianInteger(at: 10, width: 2))
    guard isLeaf || kind == .branch, Self.offset(of: count) <= bytes.count else {
      throw .damaged(page: page)
    }
  }

  func childPageID(_ element: Int) -> UInt64 {
    bytes.littleEndianInteger(at: Self.offset(of: element) + 8, width: 8)
  }

  func entry(_ element: Int) throws(BoltError) -> BoltEntry {
    let offset = Self.offset(of: element)
    let key = offset + Int(bytes.littleEndianInteger(at: offset + 4, width: 4))
    let value = key + Int(bytes.littleEndianInteger(at: offset + 8, width: 4))
    let end = value + Int(bytes.littleEndianInteger(at: offset + 12, width: 4))
    guard end <= bytes.count else { throw .damaged(page: page) }
    return BoltEntry(key: bytes[key..<value], value: bytes[value..<end])
  }

  private static func offset(of element: Int) -> Int {
    BoltPage.headerBytes + element * BoltPage.elementBytes
  }
}

extension Bytes {
  /// Reads a little-endian number of `width` bytes, which must be in bounds.
  fileprivate func littleEndianInteger(at offset: Int, width: Int) -> UInt64 {
    (0..<width).reduce(0) { $0 | UInt64(self[offset + $1]) << UInt64(8 * $1) }
  }
}

extension BoltError: CustomStringConvertible {
  public var description: String {
    switch self {
    case .notBolt: "the file is not a bbolt database"
    case .truncated(let page): "the file is truncated or unreadable at page \(page)"
    case .damaged(let page): "the file is damaged at page \(page)"
    }
  }
}
