import Base
import JSON
import PromQL

/// Writes a query's result as JSON. It may have millions of samples, so no JSON tree is built.
extension ByteBuffer {
  mutating func write(_ result: QueryResult, at time: Int64) {
    write(#"{"status":"success","data":{"resultType":"#)
    switch result {
    case .scalar(let number):
      write(#""scalar","result":"#)
      writeScalarOrString(GoFloat.formatFixed(number), at: time)
    case .string(let text):
      write(#""string","result":"#)
      writeScalarOrString(text, at: time)
    case .vector(let vector):
      write(#""vector","result":"#)
      writeList(vector) { $0.write($1, isInstant: true) }
    case .matrix(let matrix):
      write(#""matrix","result":"#)
      writeList(matrix) { $0.write($1, isInstant: false) }
    }
    write("}}")
  }

  private mutating func write(_ series: TimeSeries, isInstant: Bool) {
    write(#"{"metric":"#)
    JSONValue(labels: series.labels).write(into: &self)
    if isInstant {
      write(#","value":"#)
      write(series.samples[0])
    } else {
      write(#","values":"#)
      writeList(series.samples) { $0.write($1) }
    }
    write("}")
  }

  /// The value is written as a string, because JSON has neither NaN nor infinities.
  private mutating func write(_ sample: Sample) {
    let value = sample.value
    let isPlain = value == 0 || (1e-6..<1e21).contains(value.magnitude)
    writePair(sample.time, isPlain ? GoFloat.formatFixed(value) : GoFloat.formatScientific(value))
  }

  /// Writes a scalar or a string. Unlike a sample's time, its time has no trailing zeros.
  private mutating func writeScalarOrString(_ value: String, at time: Int64) {
    write("[\(GoFloat.formatFixed(Double(time) / 1000)),\(JSONValue.string(value).text())]")
  }

  private mutating func writePair(_ time: Int64, _ value: String) {
    let (seconds, milliseconds) = time.magnitude.quotientAndRemainder(dividingBy: 1000)
    write(time < 0 ? "[-" : "[")
    write(String(seconds))
    if milliseconds != 0 { write("." + String(1000 + milliseconds).dropFirst()) }
    write(",")
    write(jsonString: value)
    write("]")
  }

  private mutating func writeList<Element>(
    _ elements: [Element], _ writeElement: (inout ByteBuffer, Element) -> Void
  ) {
    write("[")
    for (index, element) in elements.enumerated() {
      if index > 0 { write(",") }
      writeElement(&self, element)
    }
    write("]")
  }
}
