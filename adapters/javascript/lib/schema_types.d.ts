import type { Decimal, DecimalType } from './types/decimal';

/** The type of a field: a class, Decimal.type(10, 2), or a type of SQL such as 'DATE'. Object stands for no type. */
export type FieldType =
  | DecimalField
  | StringConstructor
  | NumberConstructor
  | BigIntConstructor
  | BooleanConstructor
  | DateConstructor
  | ArrayConstructor
  | ObjectConstructor
  | (abstract new (...args: any[]) => Uint8Array)
  | string;

type DecimalField = typeof Decimal | DecimalType;

/** Fields in their order, with their types: { user: String, amount: Decimal, at: Date }. */
export type Schema = { readonly [field: string]: FieldType } & { readonly [Symbol.iterator]?: never };

/** The record that a component receives for a schema. At run time, each field can also be null. */
export type Infer<S extends Schema> = { -readonly [F in keyof S]: S[F] extends DecimalField ? Decimal : Received<S[F]> } & {};

type Received<T> = T extends string
  ? ReceivedSql<Uppercase<T>>
  : T extends StringConstructor
    ? string
    : T extends NumberConstructor
      ? number
      : T extends BigIntConstructor
        ? bigint
        : T extends BooleanConstructor
          ? boolean
          : T extends DateConstructor
            ? Date
            : T extends ArrayConstructor
              ? any[]
              : T extends (abstract new (...args: any[]) => infer Bytes extends Uint8Array)
                ? Bytes
                : any;

/** By the name of a type of SQL. */
interface SqlTypes {
  BOOLEAN: boolean;
  TINYINT: number;
  SMALLINT: number;
  INT: number;
  INTEGER: number;
  BIGINT: number | bigint;
  DOUBLE: number;
  DECIMAL: string;
  NUMERIC: string;
  STRING: string;
  VARCHAR: string;
  BYTES: Uint8Array;
  DATE: string;
  TIME: string;
  INTERVAL: string;
  TIMESTAMP: Date;
}

type ReceivedSql<T> = T extends `ARRAY<${infer Element}>`
  ? ReceivedSql<Element>[]
  : T extends `MAP<STRING, ${infer Value}>`
    ? Record<string, ReceivedSql<Value>>
    : T extends keyof SqlTypes
      ? SqlTypes[T]
      : T extends `${infer Name extends keyof SqlTypes}(${string}`
        ? SqlTypes[Name]
        : any;

export {};
