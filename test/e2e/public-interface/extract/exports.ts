import { join } from 'node:path';
import ts from 'typescript';
import { type InterfaceRecord } from '../record';
import { type Checkout } from './checkout';
import { TypePrinter } from './type-printer';

const PACKAGES = {
  testing: 'apps/test-kit/index.ts',
  operator: 'libs/operator/index.ts',
  microservices: 'libs/microservices/index.ts',
  // What other NATS clients rely on: routes, their requests and responses, and the ALPN name.
  bus: 'libs/bus/src/subscribers.ts',
};
const { Alias, Class, Interface, Optional, TypeAlias, Value } = ts.SymbolFlags;

/** Records the exports of the packages and the protocol of the public bus, and all of Nestor's types that they refer to. */
export function recordExports({ root }: Checkout, record: InterfaceRecord): void {
  const program = createProgram(root);
  const checker = program.getTypeChecker();
  const recorder = new TypeRecorder(checker, record);
  for (const [name, path] of Object.entries(PACKAGES)) {
    const file = program.getSourceFile(join(root, path));
    // Older checkouts lack some.
    if (file === undefined) continue;
    const module = checker.getSymbolAtLocation(file)!;
    for (const exported of checker.getExportsOfModule(module)) recorder.recordExport(name, exported);
  }
  recorder.recordMentionedTypes();
}

function createProgram(root: string): ts.Program {
  const { config } = ts.readConfigFile(join(root, 'tsconfig.json'), ts.sys.readFile);
  const { options } = ts.convertCompilerOptionsFromJson(config.compilerOptions, root);
  const host = ts.createCompilerHost(options);
  host.getCurrentDirectory = () => root;
  // The checker forgets the name of a conditional type, and would print 60 kB for each `DeepReadonly<Pod>`.
  host.readFile = (path) =>
    ts.sys.readFile(path)?.replace(/^(export type DeepReadonly<T> =)[^;]+/m, '$1 { readonly [K in keyof T]: T[K] }');
  host.jsDocParsingMode = ts.JSDocParsingMode.ParseNone;
  const entries = Object.values(PACKAGES).map((path) => join(root, path));
  return ts.createProgram(entries, { ...options, types: ['node'] }, host);
}

class TypeRecorder {
  private readonly printer: TypePrinter;

  constructor(
    private readonly checker: ts.TypeChecker,
    private readonly record: InterfaceRecord,
  ) {
    this.printer = new TypePrinter(checker);
  }

  recordExport(packageName: string, exported: ts.Symbol): void {
    const symbol = exported.flags & Alias ? this.checker.getAliasedSymbol(exported) : exported;
    const isValue = symbol.flags & Value && !exported.declarations?.some(ts.isTypeOnlyExportDeclaration);
    const item = `${isValue ? 'value' : 'type'} ${exported.name}`;
    this.record.add(item, `from ${packageName}`);
    if (isValue && !isDeclaredIn(symbol, 'node_modules')) {
      const type = this.checker.getTypeOfSymbol(symbol);
      if (type.isStringLiteral() || type.isNumberLiteral()) this.record.add(item, String(type.value));
      else this.recordShape(item, type);
    }
    this.printer.mentioned.add(symbol);
  }

  recordMentionedTypes(): void {
    // The set grows during the loop.
    for (const symbol of this.printer.mentioned) {
      if (!(symbol.flags & (Class | Interface | TypeAlias)) || isDeclaredIn(symbol, 'node_modules')) continue;
      const item = `type ${symbol.name}`;
      const type = this.checker.getDeclaredTypeOfSymbol(symbol);
      if (isDeclaredIn(symbol, 'generated') && type.isClassOrInterface()) {
        // Kubernetes' own types take one line each, with the names of their fields.
        this.record.add(item, ...type.getProperties().map(({ name }) => `.${name}`));
        continue;
      }
      this.recordTypeParameters(item, symbol);
      if (symbol.flags & TypeAlias) this.record.add(item, this.printer.printDefinition(type));
      else this.recordShape(item, type);
    }
  }

  private recordTypeParameters(item: string, symbol: ts.Symbol): void {
    const { typeParameters = [] } = symbol.declarations![0] as ts.InterfaceDeclaration;
    for (const [index, { constraint, default: fallback }] of typeParameters.entries()) {
      const name = `type parameter ${index + 1}`;
      const bound = constraint && this.printer.print(this.checker.getTypeFromTypeNode(constraint));
      this.record.add(
        item,
        name,
        fallback === undefined && `requires ${name}`,
        bound !== undefined && `requires ${name} to extend ${bound}`,
      );
    }
  }

  private recordShape(item: string, type: ts.Type): void {
    const { checker, record, printer } = this;
    for (const signature of [...type.getCallSignatures(), ...type.getConstructSignatures()])
      if (isPublic(signature.declaration)) record.add(item, printer.printSignature(signature));
    for (const index of checker.getIndexInfosOfType(type))
      record.add(item, `[${printer.print(index.keyType)}]: ${printer.print(index.type)}`);
    for (const member of type.getProperties()) {
      if (member.name === 'prototype' || !isPublic(member.valueDeclaration) || isDeclaredIn(member, 'node_modules'))
        continue;
      const name = checker.symbolToString(member);
      // Users write objects of an interface, so a new mandatory member breaks their code.
      const isMandatory = type.isClassOrInterface() && !type.isClass() && !(member.flags & Optional);
      record.add(item, isMandatory && item.startsWith('type ') && `requires ${name}`);
      record.add(`${item}.${name}`, printer.print(checker.getTypeOfSymbol(member)));
    }
  }
}

function isPublic(declaration: ts.Declaration | undefined): boolean {
  return declaration === undefined || !(ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.Private);
}

function isDeclaredIn(symbol: ts.Symbol, folder: string): boolean {
  return symbol.declarations?.[0]?.getSourceFile().fileName.includes(`/${folder}/`) ?? false;
}
