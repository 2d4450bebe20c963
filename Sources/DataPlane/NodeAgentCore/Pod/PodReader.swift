import JSON
import Objects

/// Reads members of an object and says where one is not what it should be. Null counts as absent,
/// as in Kubernetes.
struct PodReader {
  let value: JSONValue
  let path: String

  init(_ value: JSONValue?, path: String) {
    self.value = value ?? .null
    self.path = path
  }

  func required(_ name: String) throws(PodError) -> String {
    guard let text = try text(name), !text.isEmpty else { throw .missing(field: "\(path).\(name)") }
    return text
  }

  func text(_ name: String) throws(PodError) -> String? {
    guard let member = member(name) else { return nil }
    guard let text = member.string, !text.utf8.contains(0) else {
      throw .invalid(field: "\(path).\(name)", expected: "a text")
    }
    return text
  }

  func texts(_ name: String) throws(PodError) -> [String] {
    guard let member = member(name) else { return [] }
    guard let elements = member.array else {
      throw .invalid(field: "\(path).\(name)", expected: "a list of texts")
    }
    var texts: [String] = []
    for (index, element) in elements.enumerated() {
      guard let text = element.string, !text.utf8.contains(0) else {
        throw .invalid(field: "\(path).\(name)[\(index)]", expected: "a text")
      }
      texts.append(text)
    }
    return texts
  }

  func flag(_ name: String) throws(PodError) -> Bool? {
    guard let member = member(name) else { return nil }
    guard let flag = member.bool else {
      throw .invalid(field: "\(path).\(name)", expected: "true or false")
    }
    return flag
  }

  /// A whole number of 0...2^31-1.
  func count(_ name: String) throws(PodError) -> Int? {
    guard let member = member(name) else { return nil }
    guard let number = member.int64, number >= 0, number <= Int64(Int32.max) else {
      throw .invalid(field: "\(path).\(name)", expected: "a whole number, not negative")
    }
    return Int(number)
  }

  func quantity(_ name: String) throws(PodError) -> Quantity? {
    guard let member = member(name) else { return nil }
    guard let quantity = Quantity(json: member), quantity > .zero else {
      throw .invalid(field: "\(path).\(name)", expected: "a quantity such as 500m or 64Mi")
    }
    return quantity
  }

  func readers(_ name: String, atMost limit: Int = .max) throws(PodError) -> [PodReader] {
    guard let member = member(name) else { return [] }
    guard let elements = member.array else {
      throw .invalid(field: "\(path).\(name)", expected: "a list")
    }
    guard elements.count <= limit else {
      throw .invalid(field: "\(path).\(name)", expected: "at most \(limit) items")
    }
    return elements.enumerated().map { index, element in
      PodReader(element, path: "\(path).\(name)[\(index)]")
    }
  }

  /// One of the words that an enumeration is spelled with.
  func word<Word: RawRepresentable<String>>(_ name: String) throws(PodError) -> Word? {
    guard let text = try text(name) else { return nil }
    guard let word = Word(rawValue: text) else {
      throw .invalid(field: "\(path).\(name)", expected: "a value that `kubectl explain` lists")
    }
    return word
  }

  /// A member that is an object; an absent one reads as empty.
  func reader(_ name: String) -> PodReader { PodReader(member(name), path: "\(path).\(name)") }

  /// The names of the members that are not null.
  var memberNames: [String] {
    (value.object?.members ?? []).filter { !$0.value.isNull }.map(\.name)
  }

  /// The paths of the members that ask for something and are none of the known ones.
  func fields(besides known: Set<String>) -> [String] {
    memberNames.filter { !known.contains($0) && value[$0] != [] }.map { "\(path).\($0)" }
  }

  /// Nil where it is absent or null.
  func member(_ name: String) -> JSONValue? {
    guard let member = value[name], !member.isNull else { return nil }
    return member
  }
}
