import ts from 'typescript';

const { NoTruncation, InTypeAlias, IgnoreErrors, UseAliasDefinedOutsideCurrentScope } = ts.NodeBuilderFlags;
const FLAGS = NoTruncation | IgnoreErrors | UseAliasDefinedOutsideCurrentScope;

/** Prints resolved types on one line. The order of unions and the names of parameters do not change the text. */
export class TypePrinter {
  /** The declarations that the printed types refer to. */
  readonly mentioned = new Set<ts.Symbol>();
  private readonly printer = ts.createPrinter({ removeComments: true });
  private readonly file = ts.createSourceFile('types.ts', '', ts.ScriptTarget.Latest);

  constructor(private readonly checker: ts.TypeChecker) {}

  print(type: ts.Type): string {
    return this.printNode(this.normalize(this.checker.typeToTypeNode(type, undefined, FLAGS)!));
  }

  /** Prints what a type alias stands for, instead of its name. */
  printDefinition(type: ts.Type): string {
    return this.printNode(this.normalize(this.checker.typeToTypeNode(type, undefined, FLAGS | InTypeAlias)!));
  }

  printSignature(signature: ts.Signature): string {
    const node = this.checker.signatureToSignatureDeclaration(signature, ts.SyntaxKind.FunctionType, undefined, FLAGS)!;
    return this.printNode(this.normalize(node));
  }

  private normalize(original: ts.Node): ts.Node {
    // The checker attaches this property to the names that it creates.
    const { symbol } = original as { symbol?: ts.Symbol };
    if (ts.isIdentifier(original) && symbol !== undefined) this.mentioned.add(symbol);
    const node = ts.visitEachChild(original, (child) => this.normalize(child), undefined);
    if (ts.isUnionTypeNode(node))
      return ts.factory.createUnionTypeNode(
        node.types.toSorted((a, b) => (this.printNode(a) < this.printNode(b) ? -1 : 1)),
      );
    if (ts.isParameter(node))
      return ts.factory.createParameterDeclaration(undefined, node.dotDotDotToken, '_', node.questionToken, node.type);
    return node;
  }

  private printNode(node: ts.Node): string {
    return this.printer.printNode(ts.EmitHint.Unspecified, node, this.file).replace(/\s+/g, ' ');
  }
}
