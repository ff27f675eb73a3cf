/** A Decimal, its text such as '9.50', an integer, or a number by its shortest digits. */
export type DecimalSource = Decimal | string | number | bigint;

/** The type of a field with a fixed number of digits. */
export class DecimalType {
  private constructor();
  /** As SQL writes it. */
  readonly text: string;
}

/** An exact decimal number. It can't be changed. Operators such as + and > throw, because they would compare texts or lose digits. */
export class Decimal {
  constructor(value: DecimalSource);
  /** Returns the type of a field with so many digits, of which scale are after the point. */
  static type(precision: number, scale?: number): DecimalType;
  static max(first: DecimalSource, ...others: DecimalSource[]): Decimal;
  static min(first: DecimalSource, ...others: DecimalSource[]): Decimal;
  /** The number without its point. */
  readonly units: bigint;
  /** The number of digits after the point. */
  readonly scale: number;
  plus(other: DecimalSource): Decimal;
  minus(other: DecimalSource): Decimal;
  times(other: DecimalSource): Decimal;
  /** Returns the quotient with so many places, by default 16. Throws a RangeError for 0. */
  div(other: DecimalSource, places?: number): Decimal;
  /** Rounds half away from zero, by default to a whole number. */
  round(places?: number): Decimal;
  neg(): Decimal;
  abs(): Decimal;
  /** Returns -1, 0 or 1, as sort needs it. */
  cmp(other: DecimalSource): number;
  eq(other: DecimalSource): boolean;
  lt(other: DecimalSource): boolean;
  lte(other: DecimalSource): boolean;
  gt(other: DecimalSource): boolean;
  gte(other: DecimalSource): boolean;
  toFixed(places?: number): string;
  /** Returns the nearest number, which may lack digits. */
  toNumber(): number;
  toString(): string;
  toJSON(): string;
}
