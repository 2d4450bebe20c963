import Base
import Foundation
import JSON
import Objects
import Testing

/// Compares with how kubectl 1.32.4 printed random quantities, recorded by
/// Fixtures/quantities/record.py.
@Suite struct `Quantities compared with kubectl` {
  /// kubectl prints some input unchanged, instead of in canonical form. It treats input without a
  /// number, such as "+" or "-E8", as zero, which Keelson rejects. It also drops the suffix for
  /// 10^21 and more ("1000E" becomes "1"), which Keelson keeps.
  @Test func `canonical forms and rejections match kubectl`() throws {
    let root = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
      .deletingLastPathComponent()
    let data = try Data(contentsOf: root.appending(path: "Fixtures/quantities/kubectl.json"))
    let pairs = try #require(try JSONValue(parsing: Bytes(Array(data))).array)
    let largest = try #require(Quantity("999E"))
    let smallest = try #require(Quantity("-999E"))
    var compared = 0
    for pair in pairs {
      let text = try #require(pair[0]?.string)
      let quantity = Quantity(text)
      let ours = quantity?.description
      guard let form = pair[1]?.string else {
        #expect(ours == nil, "\(text)")
        continue
      }
      let number = text.prefix { !$0.isLetter }
      if !number.contains(where: \.isNumber) { continue }
      if let quantity, quantity > largest || quantity < smallest { continue }
      if form != text {
        compared += 1
        #expect(ours == form, "\(text)")
      } else {
        #expect(ours != nil, "\(text)")
      }
    }
    #expect(compared > 300)
  }
}
