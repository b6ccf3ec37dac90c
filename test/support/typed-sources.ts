/** Settings of every type, in spellings on which readers tend to differ. */

export const JSON_SOURCE = String.raw`{
  "off": false, "port": 8080, "version": 1.10, "id": 18446744073709551615, "none": null,
  "big": 1e3, "small": -2.5E-3, "quoted": "8080", "word": "false", "empty": "", "no": "no",
  "list": [1e3, 1.0, "1e3", "a, b: \u2028 😀 \/", {"on": [true, null]}, []]
}`;
export const YAML_SOURCE = 'a: True\nb: ~\nc:\nd: 0x1F\ne: +1\nf: .5\ng: "no"\nh: [True, ~, x]\n';
