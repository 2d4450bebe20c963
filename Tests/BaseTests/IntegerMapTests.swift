import Base
import Testing

@Suite struct `An integer map` {
  @Test(arguments: [3, 40, 2000])
  func `random operations give the same results as on a Dictionary`(keyCount: Int) {
    var random = PRNG(seed: UInt64(keyCount))
    var (map, model) = (IntegerMap<UInt32, Int>(), [UInt32: Int]())
    var differences = 0
    for step in 0..<20_000 {
      let key = UInt32(random.randomBelow(keyCount))
      let isSame =
        switch random.randomBelow(3) {
        case 0: map.updateValue(step, forKey: key) == model.updateValue(step, forKey: key)
        case 1: map.removeValue(forKey: key) == model.removeValue(forKey: key)
        default: map[key] == model[key]
        }
      if !isSame || map.count != model.count { differences += 1 }
    }
    #expect(differences == 0)
    #expect(map.keys.sorted() == model.keys.sorted())
  }
}
