{{/* The servers always have --cluster-id, so only `pando bootstrap` founds an ensemble (docs/decisions/0035). */}}

{{/* The names of the PersistentVolumeClaims of the release's servers, as a list in JSON; empty if the chart is rendered
without a cluster.

`helm template`, which Argo CD uses, sets .Release.IsInstall for every rendering, so that flag cannot be trusted alone.
Without a cluster, a lookup returns nothing at all, whereas a cluster returns a list even if it has no items. */}}
{{- define "pando.serverClaims" -}}
{{- with lookup "v1" "PersistentVolumeClaim" .Release.Namespace "" -}}
{{- $own := printf "^data-%s-[0-9]+$" (include "pando.fullname" $) -}}
{{- $names := list -}}
{{- range .items }}{{ if regexMatch $own .metadata.name }}{{ $names = append $names .metadata.name }}{{ end }}{{ end -}}
{{ toJson $names }}
{{- end -}}
{{- end -}}

{{/* Not empty if this is an installation, and it is certain that no server has a volume yet. */}}
{{- define "pando.isNew" -}}
{{- if and .Release.IsInstall (eq (include "pando.serverClaims" .) "[]") }}true{{ end -}}
{{- end -}}

{{/* Not empty if this installation may found the ensemble.

A restored ensemble needs no bootstrap, and takes its id from the backup. */}}
{{- define "pando.mayFound" -}}
{{- if not (or .Values.clusterId (.Values.restore).from) }}{{ include "pando.isNew" . }}{{ end -}}
{{- end -}}

{{- define "pando.givenClusterId" -}}
{{ .Values.clusterId | default (.Values.init).clusterId | default "" }}
{{- end -}}

{{/* The id that the release has got at its installation; empty if it has got none. */}}
{{- define "pando.chosenClusterId" -}}
{{ dig "data" "cluster-id" "" (lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-cluster-id" (include "pando.fullname" .))) }}
{{- end -}}
