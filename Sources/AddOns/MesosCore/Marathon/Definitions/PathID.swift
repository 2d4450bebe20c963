import Base

/// The absolute id of an app or a group, such as `/shop/web`.
struct PathID: Hashable, Comparable, CustomStringConvertible {
  let description: String

  static let root = PathID(segments: [])
  static let rule =
    "must be a path of lowercase letters, digits, hyphens and dots, "
    + "of at most \(MarathonLimits.idBytesMax) characters"

  private init(segments: [Substring]) { description = "/" + segments.joined(separator: "/") }

  init?(_ text: String, in base: PathID = .root) {
    var segments = text.hasPrefix(bytes: "/") ? [] : base.segments
    for segment in text.split(byte: "/") where segment != "." {
      if segment == ".." {
        guard segments.popLast() != nil else { return nil }
      } else {
        guard Self.isValidSegment(segment) else { return nil }
        segments.append(segment)
      }
    }
    self.init(segments: segments)
    guard description.utf8.count <= MarathonLimits.idBytesMax else { return nil }
  }

  static func < (left: PathID, right: PathID) -> Bool { left.description < right.description }

  var segments: [Substring] { description.split(byte: "/") }

  /// The root is its own parent.
  var parent: PathID { PathID(segments: segments.dropLast()) }

  /// The groups that contain this ID, innermost first.
  var ancestors: [PathID] { self == .root ? [] : [parent] + parent.ancestors }

  /// Returns whether `other` is this ID or a descendant of it.
  func contains(_ other: PathID) -> Bool {
    self == .root || self == other || other.description.hasPrefix(bytes: description + "/")
  }

  /// The name of the app's objects, which follows Mesos-DNS: `/shop/web` becomes `web-shop`.
  var objectName: String {
    var name = segments.reversed().flatMap { $0.split(byte: ".") }.joined(separator: "-")
    if name.first?.isLetter != true { name = "app-" + name }
    guard name.count > 63 else { return name }
    return "\(name.prefix(54))-\(description.digest)"
  }

  /// The prefix of the app's task IDs. The pod name follows it.
  var taskPrefix: String { segments.joined(separator: "_") + "." }

  private static func isValidSegment(_ segment: Substring) -> Bool {
    segment.split(byte: ".", omittingEmptySubsequences: false).allSatisfy { word in
      !word.isEmpty && word.first != "-" && word.last != "-"
        && word.allSatisfy { $0.isASCII && ($0.isLowercase || $0.isNumber || $0 == "-") }
    }
  }
}

extension String {
  /// A checksum of up to eight hexadecimal digits.
  var digest: String { String(CRC32C.checksum(Bytes(self)), radix: 16) }
}
