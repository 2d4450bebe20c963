import Base

extension Library {
  public static let devices: Library = {
    var library = Library.kubernetes
    library.hasBindings = true
    return library
  }()

  /// The library for the expressions of a MutatingAdmissionPolicy.
  public static let mutation: Library = {
    var library = Library.admission
    library.structures = ["Object", "JSONPatch"]
    library.add("jsonpatch.escapeKey", [.string], .string, cost: traversalCost) { arguments in
      let parts = arguments.bytes(0).array.flatMap { byte -> [UInt8] in
        byte == UInt8(ascii: "~")
          ? Array("~0".utf8) : byte == UInt8(ascii: "/") ? Array("~1".utf8) : [byte]
      }
      return .string(Bytes(parts))
    }
    return library
  }()
}
