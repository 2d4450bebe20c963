import Base

extension FunctionLibrary {
  public static let devices: FunctionLibrary = {
    var library = FunctionLibrary.kubernetes
    library.hasBindings = true
    return library
  }()

  /// The library for the expressions of a MutatingAdmissionPolicy.
  public static let mutation: FunctionLibrary = {
    var library = FunctionLibrary.admission
    library.structures = ["Object", "JSONPatch"]
    library.addFunction("jsonpatch.escapeKey", [.string], .string, cost: traversalCost) {
      arguments in
      let parts = arguments.bytesValue(0).array.flatMap { byte -> [UInt8] in
        byte == UInt8(ascii: "~")
          ? Array("~0".utf8) : byte == UInt8(ascii: "/") ? Array("~1".utf8) : [byte]
      }
      return .string(Bytes(parts))
    }
    return library
  }()
}
